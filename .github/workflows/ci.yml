name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          # The version number and the rolling upgrade need the history.
          fetch-depth: 0
      - uses: ./.github/actions/test
        with:
          command: .ci/run

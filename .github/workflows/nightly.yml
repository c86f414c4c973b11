name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        shell: bash
        run: |
          parts=$(deploy/local/verify --list | jq --compact-output --raw-input --null-input '[inputs, "extended tests"]')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"
  test:
    name: ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    # Most parts download packages from the host's Debian mirror, and GitHub has no Debian runner of its own.
    runs-on: ${{ vars.DEBIAN_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: ${{ matrix.part == 'extended tests' && 300 || 90 }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The version number and the rolling upgrade need the history.
          fetch-depth: 0
      - uses: ./.github/actions/test
        with:
          command: deploy/local/verify --all --part='${{ matrix.part }}'

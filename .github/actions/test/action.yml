name: Run tests as root
description: Runs a test command as root, which network namespaces and container disks require, and keeps its logs.
inputs:
  command:
    description: The shell command to run.
    required: true
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v4
      with:
        distribution: temurin
        java-version: 25
    # The tests download other PostgreSQL versions with micromamba.
    - uses: mamba-org/setup-micromamba@v2
    - shell: bash
      env:
        COMMAND: ${{ inputs.command }}
      run: |
        # The postgres user must be able to read the checkout.
        chmod o+x "$HOME"
        sudo git config --system --add safe.directory "$PWD"
        sudo env CI=true "JAVA_HOME=$JAVA_HOME" "PATH=$PATH" bash -c "$COMMAND"
    # A self-hosted runner reuses the directory, and its next checkout must be able to delete what root has written.
    - if: always()
      shell: bash
      run: sudo chown -R "$(id -u):$(id -g)" "$GITHUB_WORKSPACE"
    - if: failure()
      uses: actions/upload-artifact@v4
      with:
        name: logs-${{ strategy.job-index }}
        path: |
          target/verify
          chaos-tests/target/chaos

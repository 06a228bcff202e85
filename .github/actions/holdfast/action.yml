name: holdfast
description: Runs `holdfast test` or `holdfast watch`, keeps its history, writes the job summary and uploads the report.
inputs:
  args:
    description: Options of `holdfast test` or `holdfast watch`, quoted as in a shell. Nothing is expanded.
    default: ""
  watch:
    description: One command to run under `holdfast watch`, quoted as in a shell. Nothing is expanded.
    default: none
  watch-command:
    description: In place of `watch`, the name of one of the profile's `commands`.
    default: none
  watch-for:
    description: In place of `watch`, how long to watch a change that something else makes, such as `20m`.
    default: none
  max-downtime:
    description: For a watch, the longest downtime, such as `0s`.
    default: ""
  max-failed:
    description: For a watch, how many requests may fail, such as `0` or `0.5%`.
    default: ""
  max-latency:
    description: For a watch, the limit for the 95th percentile of the latency, such as `500ms`.
    default: ""
  kubeconfig:
    description: The text of a kubeconfig, from a secret. `none` uses the job's own, such as after a cloud login.
    default: none
  notify:
    description: The URL of a Slack-compatible webhook, from a secret.
    default: ""
  working-directory:
    description: The folder with holdfast.yaml.
    default: .
  packages:
    description: Python packages that the profile or your steps need, as arguments of `pip install`.
    default: ""
  name:
    description: The name of the artifact and the history. By default, one for each job and matrix entry.
    default: ""
  sudo:
    description: Whether to run as root. That is needed only for the embedded cluster.
    default: "false"
outputs:
  exit-code:
    description: The exit code of holdfast.
    value: ${{ steps.finish.outputs.exit-code }}
  verdict:
    description: "`kept`, `broken` or `inconclusive`. Never `kept` if the command has failed. Empty if nothing was judged."
    value: ${{ steps.finish.outputs.verdict }}
  command-exit-code:
    description: The exit code of the watched command. Empty if it was not run, or has not ended.
    value: ${{ steps.finish.outputs.command-exit-code }}
  reports:
    description: The folder with index.html, results.json, metrics.prom and the JUnit file.
    value: ${{ steps.install.outputs.reports }}
runs:
  using: composite
  steps:
    - id: install
      name: Install holdfast
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        INPUT_NAME: ${{ inputs.name }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_MATRIX: ${{ toJSON(matrix) }}
        INPUT_PACKAGES: ${{ inputs.packages }}
      run: exec python3 "$GITHUB_ACTION_PATH/steps.py" install
    - name: Restore the history
      uses: actions/cache/restore@v5
      with:
        path: ${{ steps.install.outputs.history }}
        # A cache never changes, so each run saves a new one. No name has a slash, so no prefix fits two names.
        key: holdfast/${{ steps.install.outputs.name }}/${{ github.run_id }}/${{ github.run_attempt }}
        restore-keys: holdfast/${{ steps.install.outputs.name }}/
    - id: test
      name: Run holdfast
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        INPUT_HOME: ${{ steps.install.outputs.home }}
        INPUT_ARGS: ${{ inputs.args }}
        INPUT_WATCH: ${{ inputs.watch }}
        INPUT_WATCH_COMMAND: ${{ inputs.watch-command }}
        INPUT_WATCH_FOR: ${{ inputs.watch-for }}
        INPUT_MAX_DOWNTIME: ${{ inputs.max-downtime }}
        INPUT_MAX_FAILED: ${{ inputs.max-failed }}
        INPUT_MAX_LATENCY: ${{ inputs.max-latency }}
        INPUT_KUBECONFIG: ${{ inputs.kubeconfig }}
        INPUT_NOTIFY: ${{ inputs.notify }}
        INPUT_SUDO: ${{ inputs.sudo }}
      run: exec python3 "$GITHUB_ACTION_PATH/steps.py" test
    - id: finish
      name: Wait for the clean-up, write the summary
      if: always()
      shell: bash
      env:
        INPUT_HOME: ${{ steps.install.outputs.home }}
        INPUT_REPORTS: ${{ steps.install.outputs.reports }}
      run: exec python3 "$GITHUB_ACTION_PATH/steps.py" finish
    - name: Save the history
      if: always() && steps.finish.outputs.exit-code != ''
      uses: actions/cache/save@v5
      with:
        path: ${{ steps.install.outputs.history }}
        key: holdfast/${{ steps.install.outputs.name }}/${{ github.run_id }}/${{ github.run_attempt }}
    - name: Upload the report
      if: always() && steps.install.outputs.reports != ''
      # GitHub Enterprise Server may not support this version.
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.install.outputs.name }}
        path: ${{ steps.install.outputs.reports }}
        overwrite: ${{ github.run_attempt != '1' }}

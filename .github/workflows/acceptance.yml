# The equivalent of `.ci/run`: the checks run in the same Debian image, and each example system on its own kind cluster.
# Pull requests run the smoke scenarios. Pushes to main and the nightly build run all scenarios.
name: acceptance
on:
  push: {branches: [main]}
  pull_request:
  schedule: [{cron: "0 1 * * *"}]
permissions: {contents: read}
jobs:
  checks:
    runs-on: ubuntu-24.04
    container: debian:12
    steps:
      - run: apt-get -q update && apt-get -qy install --no-install-recommends ca-certificates git python3-venv
      - uses: actions/checkout@v4
      - run: .ci/run checks
  platform:
    name: ${{ matrix.system }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix: {system: [bud-stack, hello-dd, jewelry-shop, persys-cloud, svetu]}
    env:
      HOLDFAST_PLATFORM: kind
      HOLDFAST_PROFILE: ${{ matrix.system }}
      HOLDFAST_CACHE: /var/tmp/holdfast
    steps:
      - uses: actions/checkout@v4
      - uses: actions/cache@v5
        with:
          path: /var/tmp/holdfast/programs
          key: ${{ matrix.system }}-${{ hashFiles('support/holdfast_lab/programs*', 'support/holdfast_lab/programs/**', 'support/holdfast/programs/**') }}
      - uses: ./.github/actions/holdfast
        with:
          name: ${{ matrix.system }}
          args: ${{ github.event_name == 'pull_request' && '--tags @smoke' || '--tags "@nightly or not @nightly"' }}
          notify: ${{ secrets.HOLDFAST_NOTIFY }} # a chat webhook's URL; without it no message is sent
  # A job of its own, because it may write to the pull request: it runs nothing that the pull request has changed.
  summary:
    needs: platform
    # A pull request from a fork has a read-only token.
    if: always() && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-24.04
    permissions: {pull-requests: write}
    steps:
      - uses: actions/download-artifact@v4
      - run: cat ./*/summary.md | gh pr comment "$NUMBER" --edit-last --create-if-none --body-file -
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.number }}

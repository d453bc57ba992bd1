# CI for each change, the long suites each week, and the packages for each tag.
#
# The tests need root, namespaces and loop devices, so the jobs run in a privileged Debian container on a disposable machine.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - uses: actions/cache@v4
        with:
          path: ~/clusterd-cache
          key: caches-${{ github.sha }}
          restore-keys: caches-
      - run: .github/in-debian .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: |
            build/reports
            build/logs
            build/release/*-logs

  long-suites:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "names=$(tests/run --list | awk '$2 == "long" { print $1 }' | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  long:
    needs: long-suites
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      max-parallel: 8
      matrix:
        suite: ${{ fromJSON(needs.long-suites.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/cache/restore@v4
        with:
          path: ~/clusterd-cache
          key: caches-${{ github.sha }}
          restore-keys: caches-
      # The status 77 means that this machine cannot run the suite.
      - run: .github/in-debian tests/run "$SUITE" || [ $? = 77 ]
        env:
          SUITE: ${{ matrix.suite }}

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      matrix:
        arch: [amd64, arm64]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - run: sudo apt-get install -y debootstrap debian-archive-keyring
      - run: sudo packaging/build-release --arch "$ARCH"
        env:
          ARCH: ${{ matrix.arch }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.arch }}
          path: build/packages

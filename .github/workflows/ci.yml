# CI for each change, the long suites each week, and a release for each tag.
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
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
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
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # A suite that this machine cannot run exits with 77, and so fails too.
      - run: .github/in-debian tests/run "$SUITE"
        env:
          SUITE: ${{ matrix.suite }}

  promises:
    if: startsWith(github.ref, 'refs/tags/v')
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/cache/restore@v4
        with:
          path: ~/clusterd-cache
          key: caches-${{ github.sha }}
          restore-keys: caches-
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # It fails unless every promise has passed. A skipped one has not.
      - run: .github/in-debian tests/run --promises
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: promise-logs
          path: build/logs

  packages:
    if: startsWith(github.ref, 'refs/tags/v')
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
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: sudo env "PATH=$PATH" packaging/build-release --arch "$ARCH"
        env:
          ARCH: ${{ matrix.arch }}
      - uses: actions/upload-artifact@v4
        with:
          name: packages-${{ matrix.arch }}
          path: build/packages

  release:
    needs: [ci, promises, packages]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          pattern: packages-*
          path: build/downloads
      - run: .github/publish-release "$GITHUB_REF_NAME" build/downloads/*
        env:
          GH_TOKEN: ${{ github.token }}

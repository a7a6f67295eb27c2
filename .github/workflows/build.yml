# SPDX-License-Identifier: Apache-2.0
#
# Tests each push and builds its release files, so that a version tag only adds their publication.
name: build

on:
  pull_request:
  push:
    branches: ["**"]
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

env:
  ELECTD_WARNINGS_AS_ERRORS: 1

jobs:
  # README's commands, and the slow tests, which `ci` runs only on x86-64 and Debian.
  ubuntu:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: swift:6.3-jammy
      options: --init
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y make
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make .venv/ready demo test test-slow

  # The same with the Swift that a newcomer installs today. Its new warnings must not hide whether the commands work.
  newest-swift:
    runs-on: ubuntu-24.04
    container:
      image: swift:latest
      options: --init
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y make
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: env -u ELECTD_WARNINGS_AS_ERRORS make .venv/ready demo test

  # These suites create namespaces, cgroups and loop devices, which a container job may not do.
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests take the clients of the previous release from its commit.
          fetch-depth: 0
      - run: sudo .ci/on-debian .ci/run

  model:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: sudo .ci/on-debian make model-small

  http:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: sudo .ci/on-debian make test-outside SELECT=-mci

  packages:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      # Debian 12, because programs that are built with a newer glibc do not start on older systems.
      image: swift:6.3-bookworm
      options: --init
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y make
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "$(Packaging/version.sh)"
      - run: make release
        env:
          DRAFT: ${{ github.ref_type != 'tag' && '1' || '' }}
      - name: Install the packages, and run the demo with their programs
        run: |
          apt-get install -y ./dist/*.deb
          electd-http --version
          mkdir /tmp/installed
          ln -s /usr/sbin/electd /usr/bin/electctl /tmp/installed
          ELECTD_BIN=/tmp/installed Demo/demo.sh
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: dist
          if-no-files-found: error
          retention-days: 7

  release:
    needs: [ubuntu, ci, model, http, packages]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
      # Both builds contain the wheel and the other files that fit every architecture, so one copy replaces the other.
      - run: |
          mkdir dist
          for build in ubuntu-*; do
            (cd "$build" && sha256sum --check SHA256SUMS)
            cp "$build"/* dist
          done
          cd dist
          rm SHA256SUMS
          sha256sum -- * >../SHA256SUMS
          mv ../SHA256SUMS .
      - if: github.ref_type == 'tag'
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "dist/NOTES-$GITHUB_REF_NAME.md" dist/*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}

# SPDX-License-Identifier: Apache-2.0
#
# Runs README's commands on Ubuntu, and attaches the packages to the release of each version tag.
name: build

on:
  pull_request:
  push:
    branches: [main]
    tags: ["[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      # Ubuntu 22.04, because programs that are built with a newer glibc do not start on older systems.
      image: swift:6.3-jammy
      options: --init
    timeout-minutes: 90
    env:
      ELECTD_WARNINGS_AS_ERRORS: 1
    steps:
      - run: apt-get update && apt-get install -y make
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make demo test
      # This is `make release` without the checks of test-packages that depend on Debian's version of lintian.
      - if: github.ref_type == 'tag'
        run: |
          test "$GITHUB_REF_NAME" = "$(Packaging/version.sh)"
          make http deb rpm tar
          Tests/Systemd/Packages/symbols.sh
          Tests/Systemd/Packages/install.sh
          Packaging/release.sh
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: dist

  release:
    if: github.ref_type == 'tag'
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
      # Both builds contain the wheel and the other files that fit every architecture, so one copy replaces the other.
      - run: |
          mkdir dist
          for build in ubuntu-*; do cp "$build"/*"$GITHUB_REF_NAME"* dist; done
          cd dist
          sha256sum -- *"$GITHUB_REF_NAME"* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file "NOTES-$GITHUB_REF_NAME.md" ./*

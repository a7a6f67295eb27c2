# SPDX-License-Identifier: Apache-2.0
#
# Runs the suites that take too long for each push. The date is the seed, so each week tries other faults.
name: weekly

on:
  schedule:
    - cron: "23 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        targets:
          - old-release http test-host ALL=1
          - old-release test-services test-operations ALL=1
          - test-long test-clients test-outside
          - simulate simulate-more
          - model
          - fuzz TIME=3600
          - sanitize
          - slow-expressions
          - mutants
          - chaos turnover lock-turns MINUTES=60
          - long-run steady MINUTES=60
          - hung-disk power-cut
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        with:
          # The tests of upgrades build the previous release from its commit.
          fetch-depth: 0
      - run: |
          seed=$(date +%y%m%d)
          echo "To repeat this run: make ${{ matrix.targets }} SEED=$seed"
          sudo .ci/on-debian make ${{ matrix.targets }} SEED="$seed"

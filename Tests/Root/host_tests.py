# SPDX-License-Identifier: Apache-2.0
"""Runs all cases that need root or a special machine, one after another."""

import pathlib
import sys

import addresses
import cases
import container_recipe
import containers
import disks
import evidence
import doctor
import hangs
import job_state
import keys
import leaderless
import leases
import limits
import linearizability
import measures
import membership
import moves
import networks
import outages
import releases
import results
import strangers
import users

if __name__ == "__main__":
    modules = [
        networks, membership, keys, disks, limits, users, strangers, doctor, measures, evidence,
        releases, containers, container_recipe, addresses,
        leases, moves, outages, hangs, job_state, leaderless, linearizability, results,
    ]
    sys.exit(cases.run([case for module in modules for case in module.CASES]))

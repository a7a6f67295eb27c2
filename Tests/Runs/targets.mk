# SPDX-License-Identifier: Apache-2.0

##@ Long runs, for `make soak NAME=`

chaos: root $(DAEMON) $(VENV)/ready ## random faults on five daemons, and programs that check the promises; MINUTES=10 SEED=
	@Packaging/need.sh python3 iproute2 nftables e2fsprogs util-linux
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Tests/Runs/chaos.py $(or $(MINUTES),10) $(SEED)

long-run: root deb $(VENV)/ready ## faults and maintenance on three machines with systemd, with all features in use: they must recover by themselves; MINUTES=10 SEED= JOB=0
	@Packaging/need.sh $(LAB_NEEDS)
	$(PYTHON) Tests/Runs/long_run.py

turnover: $(DAEMON) $(VENV)/ready ## ephemeral members join, stop, crash and return, until none of the first is left; MINUTES=10 SEED=
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Tests/Runs/turnover.py $(or $(MINUTES),10) $(SEED)

lock-turns: root $(DAEMON) $(VENV)/ready ## five callers take turns with a lock under random faults; TURNS=1000 SEED= AGAINST=directory of older programs
	@Packaging/need.sh python3 iproute2 nftables
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Tests/Runs/lock_turns.py $(or $(TURNS),1000) \
		$(if $(SEED),--seed $(SEED)) $(if $(AGAINST),--against $(AGAINST))

steady: $(DAEMON) $(VENV)/ready ## hand-overs, requests and restarts: memory and descriptors must not grow; MINUTES=60
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Tests/Runs/steady.py $(or $(MINUTES),60)

hung-disk: root deb $(VENV)/ready ## in a virtual machine whose root disk hangs, the job and the leader's answer must end in time; needs root; PACKAGE=
	@Packaging/need.sh $(GUEST_NEEDS)
	$(PYTHON) Tests/Runs/hung_disk.py $(PACKAGE)

power-cut: root deb $(VENV)/ready ## a virtual machine loses power during changes, and must keep those it has confirmed; needs root; CUTS=4
	@Packaging/need.sh $(GUEST_NEEDS)
	$(PYTHON) Tests/Runs/power_cut.py $(CUTS)

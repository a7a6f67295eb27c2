# SPDX-License-Identifier: Apache-2.0

##@ Measurements, for `make bench NAME=`; most of them need root

speed: $(DAEMON) release-electbench ## times, memory and traffic, compared with the last release; AGAINST=directory of other programs
	@Benchmarks/bench.sh

loss: root $(DAEMON) $(VENV)/ready ## how often packet loss and short network outages end a job; MINUTES=10 AGAINST=directory of other programs
	@Packaging/need.sh python3 iproute2 nftables
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/loss.py $(or $(MINUTES),10) $(AGAINST)

scale: root $(DAEMON) $(VENV)/ready ## traffic and the leader's processor time and memory as a cluster grows; MEMBERS="5 50 200" AGAINST=directory of other programs
	@Packaging/need.sh python3 iproute2 util-linux
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release unshare --net --mount $(PYTHON) -u Benchmarks/scale.py \
		$(or $(MEMBERS),5 50 200) $(if $(AGAINST),--against $(AGAINST))

news: $(DAEMON) $(VENV)/ready ## the time until all hosts know of a join, a stop and a crash, beside Serf; HOSTS="5 50"
	@Packaging/need.sh python3 serf
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/news.py $(or $(HOSTS),5 50)

memory: root $(DAEMON) $(VENV)/ready ## the daemon's resident and private memory, beside the last release and Serf
	@Packaging/need.sh python3 serf
	@Packaging/old-release.sh
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/memory.py

lock-times: $(DAEMON) $(VENV)/ready ## the time to take a free lock and to pass a contended one, beside etcd
	@Packaging/need.sh python3 etcd-client etcd-server
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/lock_times.py

hand-over: $(DAEMON) $(VENV)/ready ## the times of planned hand-overs, beside etcd's election and move-leader; AGAINST=directory of other programs
	@Packaging/need.sh python3 etcd-client etcd-server
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/hand_over.py $(AGAINST)

queries: root $(DAEMON) $(VENV)/ready ## the time of each library's query for the leader; AGAINST=another checkout
	@Packaging/need.sh golang-github-robfig-cron-dev golang-go nodejs strace util-linux
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/queries.py $(or $(AGAINST),.)

follow: root $(DAEMON) $(VENV)/ready ## the idle cost and the delay of each library's follow, beside etcd's watch; MEMBERS="3 50" AGAINST=another checkout
	@Packaging/need.sh etcd-client etcd-server golang-github-robfig-cron-dev golang-go nodejs util-linux
	@ELECTD_PROGRAMS=$(CURDIR)/.build/release $(PYTHON) Benchmarks/follow.py \
		$(or $(MEMBERS),3 50) $(if $(AGAINST),--against $(AGAINST))

# The cases unpack the servers.
fence: root $(DAEMON) $(VENV)/ready ## a leader's transactions a second on PostgreSQL and MariaDB, with and without the SQL fence
	Tests/Interop/run.sh -k sql_fence_lets_transactions_run_side_by_side
	@SERVERS=$(CURDIR)/.build-outside $(PYTHON) Benchmarks/fence.py

pacemaker: root deb $(VENV)/ready ## a client's time without an answer when nginx or its host fails, beside Pacemaker; ROUNDS=7
	@Packaging/need.sh $(LAB_NEEDS)
	$(PYTHON) Benchmarks/pacemaker.py $(or $(ROUNDS),7)

keepalived: root deb $(VENV)/ready ## a client's time without an answer when HAProxy is killed, hangs or loses its cable, beside keepalived; ROUNDS=7
	@Packaging/need.sh $(LAB_NEEDS)
	$(PYTHON) Benchmarks/keepalived.py $(or $(ROUNDS),7)

costs: root deb $(VENV)/ready ## memory, processor time and traffic of an idle installation, and the outage of a virtual IP; KEEPALIVED=1 adds keepalived's idle costs; PACKAGE=another one to compare
	@Packaging/need.sh $(LAB_NEEDS)
	$(PYTHON) Benchmarks/costs.py 60 $(PACKAGE)

instance: root deb $(VENV)/ready ## the memory and processor time of one more named instance
	@Packaging/need.sh $(LAB_NEEDS)
	$(PYTHON) Benchmarks/instance.py

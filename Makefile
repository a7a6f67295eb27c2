# SPDX-License-Identifier: Apache-2.0
#
# `make help` lists the main targets, and `make help-all` all of them.

SWIFT = "$$(Packaging/swift.sh)"
# With the default build system of Swift 6.4, --static-swift-stdlib cannot link Foundation (swiftlang/swift-build#1764),
# so static programs use the older one. The packages are stripped; for a debugger, build with DEBUG_INFO=dwarf.
DEBUG_INFO = none
STATIC = --static-swift-stdlib --build-system native -debug-info-format $(DEBUG_INFO)
# An idle daemon mostly loads code that has left the caches since the last heartbeat. Optimising across modules removes
# generic code that is not used, and an idle leader costs 5 to 10 % less.
RELEASE = ELECTD_STATIC=1 Packaging/build.sh .build/release $(STATIC) -Xswiftc -cross-module-optimization
HTTP = Packaging/build.sh HTTP/.build/release --package-path HTTP $(STATIC)
# Packages for a build, most of which Swift itself needs; more packages for the tests.
BUILD_NEEDS = binutils binutils-gold ca-certificates g++ git libcurl4 libedit2 libncurses6 \
	libsqlite3-0 libsystemd-dev libxml2-dev pkg-config tzdata zlib1g-dev
TEST_NEEDS = iproute2 jq python3 python3-venv socat strace util-linux
LAB_NEEDS = iproute2 mmdebstrap python3 systemd-container util-linux
GUEST_NEEDS = $(LAB_NEEDS) e2fsprogs qemu-system-x86 qemu-utils
VENV = .venv
PYTHON = $(VENV)/bin/python -B
DAEMON = release-electd release-electctl
# PREBUILT=1 leaves the release programs and the packages alone, because a step in another process may be using them.
unless_prebuilt = $(if $(PREBUILT),@:)

# Only the command line selects a measurement or a run, because some systems export their host name as NAME.
NAME =

# The documented targets in these makefiles.
targets = $(shell sed -n 's/^\([a-z-]*\):.* [\#].*/\1/p' $1)
# Prints the targets of a makefile under its headings.
describe = sed -n -e 's/^[\#]*@ \(.*\)/\n\1:/p' -e 's/^\([a-z-]*\):.* [\#][\#] /  \1\t/p' $1 | expand -t 18
# Makes the target $2 of the makefile $1, or lists the choices.
choose = $(if $(filter $2,$(call targets,$1)),+@$(MAKE) --no-print-directory $2,@$(call describe,$1) >&2; exit 2)

.PHONY: needs root client-library $(call targets,Makefile Benchmarks/targets.mk Tests/Runs/targets.mk)

help: # list the targets under the first heading
	@$(call describe,Makefile) | sed '1d; /^$$/Q'

needs:
	@Packaging/need.sh $(BUILD_NEEDS)

root:
	@[ "$$(id -u)" -eq 0 ] || { echo "make $(MAKECMDGOALS) needs root" >&2; exit 1; }

# One product each. A build of everything would also build the tools of the libraries.
# An archive is made anew, because it would keep the objects of renamed files.
debug-%: needs
	@rm -f .build/debug/lib$*.a
	Packaging/build.sh .build/debug --product $*
release-%: needs
	$(unless_prebuilt) $(RELEASE) --product $*

# With this archive and these flags, a tool can use ElectClient outside a package, which is much faster than building one.
# Only the older build system keeps the Swift modules in a folder of their own.
client-library: debug-_ElectClientArchive
	{ echo -I.build/debug; echo -I.build/debug/Modules; $(SWIFT) package import-flags; } >.build/debug/ElectClient.flags

# The older build system has one product with all tests, which spares us the tools of the libraries.
test-programs: debug-electd debug-electctl client-library # the Swift tests, and all that the tests run
	@if [ -z "$(BUILD_SYSTEM)" ] && $(SWIFT) build --help | grep -q 'default: native'; \
		then $(MAKE) --no-print-directory debug-electdPackageTests debug-electsim; \
		else Packaging/build.sh .build/debug --build-tests; fi

test-tools: # without pytest, Tests/run.sh skips the Python cases, and says so at its end
	@$(MAKE) --silent $(VENV)/ready || echo "make: cannot install pytest, so only the Swift tests will run" >&2

##@ Main targets

demo: debug-electd debug-electctl ## three daemons on this machine elect a leader, admit a fourth host, and survive a crash
	@Packaging/need.sh socat
	@Tests/Harness/known-environment.sh Demo/demo.sh

build: $(DAEMON) release-electsim ## electd, electctl, electd-switch and electsim into .build/release
	@$(unless_prebuilt) ln -sf electd .build/release/electd-switch

test: test-tools test-programs ## the quick tests, with real daemons; needs no root
	@BUILD= SKIP= Tests/run.sh

test-slow: $(VENV)/ready test-programs ## the tests that take more than a second, which `make test` leaves out
	@BUILD= SKIP= Tests/run.sh slow

test-long: $(VENV)/ready test-programs ## both of these, the long simulations, and every row of the large tables
	@BUILD= SKIP= Tests/run.sh long

simulate: release-electsim ## 4,000 simulated worlds of all profiles, and a new one with each commit; QUICK=1 takes a tenth
	@Tests/Search/Seeds/seeds.sh $(if $(QUICK),--quick)

lint: $(VENV)/ready ## check the format of the code, and pages, documents and mutants against the code
	@Packaging/need.sh $(BUILD_NEEDS)
	$(SWIFT) format lint --strict --recursive --parallel Package.swift Sources Tests Benchmarks \
		HTTP/Package.swift HTTP/Sources HTTP/Tests
	@Tests/Lint/scripts.sh
	@Tests/Lint/options.sh
	@Tests/Lint/clients.sh
	@Tests/Lint/ansible.sh
	@Tests/Lint/man.sh
	@$(PYTHON) Tests/Lint/examples.py
	@python3 -B Tests/Lint/modules.py
	@python3 -B Tests/Lint/commands.py
	@python3 -B Tests/Search/Mutants/mutants.py --list >/dev/null

format: ## format the code
	$(SWIFT) format --in-place --recursive --parallel Package.swift Sources Tests Benchmarks \
		HTTP/Package.swift HTTP/Sources HTTP/Tests

bench: ## measure the speed beside the last release; NAME= selects another measurement
	$(call choose,Benchmarks/targets.mk,$(or $(NAME),speed))

soak: ## a long run with faults, such as NAME=chaos
	$(call choose,Tests/Runs/targets.mk,$(NAME))

deb: build ## Debian packages into dist/; likewise `rpm` and `tar`
	$(unless_prebuilt) Packaging/deb.sh

# It builds nothing, because root often has no Swift.
install: ## install what `make build` has built; as root, or DESTDIR=; PARTS="electd electd-http electd-dev electsim"
	@work=$$(mktemp -d) && trap 'rm -rf "$$work"' EXIT && Packaging/stage.sh "$$work/stage" && \
		"$$work/stage/install.sh" $(PARTS)

clean: ## remove what was built, except the previous release's packages in dist/old
	rm -rf .build .build-* HTTP/.build $(VENV) $(filter-out dist/old,$(wildcard dist/*))

help-all: ## list all targets, measurements and long runs
	@$(call describe,$(MAKEFILE_LIST)) | sed 1d

##@ Packages and releases

uninstall: ## stop and remove what `make install` has installed; the configuration, the state and the gates stay
	@Packaging/install.sh --uninstall $(PARTS)

http: needs ## electd-http into HTTP/.build/release
	$(HTTP) --product electd-http

# Good compression takes minutes, so the targets that only install the packages in a lab use the fastest level.
test-host test-services test-operations hung-disk power-cut bus-recordings long-run pacemaker keepalived instance: \
	export FAST_PACKAGES = 1

rpm: build ## RPM packages into dist/
	$(unless_prebuilt) Packaging/rpm.sh

tar: build ## a tar file with the programs and install.sh, into dist/
	$(unless_prebuilt) Packaging/tar.sh

docs: debug-electctl client-library ## web pages: the manual and the guides into dist/manual, the documentation of ElectClient into dist/docs
	Packaging/manual.sh html dist/manual
	Packaging/docs.sh

release-check: root ## everything that must pass before a release; continues where it has stopped (hours)
	.ci/release

release: ## packages, programs, notes and checksums of a release, into dist/; DRAFT=1 accepts unreleased changes
	@Packaging/notes.sh >/dev/null
	$(MAKE) http $(VENV)/ready
	$(MAKE) test-packages FAST_PACKAGES=
	Packaging/release.sh

##@ Simulation, proofs and checks of the code

simulate-more: release-electsim ## WORLDS=5000 further worlds of each profile, which SEED=1 selects
	@first=$$(($(or $(SEED),1) * 5000)); for profile in $$(awk '/^[a-z]/ { print $$1 }' Tests/Search/Seeds/ranges.txt); do \
		.build/release/electsim run --seeds $$first..$$((first + $(or $(WORLDS),5000) - 1)) --profile $$profile -j || exit 1; done

# The build has a directory of its own, because the tests need other flags than the release programs.
any-order: needs ## call the steps of SafetyCore in any order, in WORLDS=8000 worlds, which SEED=1 selects
	ELECTD_TESTS=ElectionTests Packaging/build.sh .build-any-order/release --build-system native \
		-Xswiftc -enable-testing --product electdPackageTests
	WORLDS=$(or $(WORLDS),8000) SEED=$(or $(SEED),1) $$(Tests/Harness/test-programs.sh .build-any-order/release) \
		--testing-library swift-testing --filter AnyOrderTests

# Debian's python3-z3 belongs to Debian's Python.
proof: ## prove the rules for any number of hosts, and show that each one is needed
	@Packaging/need.sh python3 python3-z3
	@/usr/bin/python3 -B Tests/Formal/Proof/prove.py
	@/usr/bin/python3 -B Tests/Formal/Proof/stories.py

model-small: release-electsim ## search the TLA+ model in small worlds, and check runs of the simulator against it
	@Tests/Formal/Model/check.sh small
	@Tests/Formal/Model/check.sh mutations quick
	@Tests/Formal/Model/check.sh traces

model: model-small ## take each rule out of the model in turn, then search those worlds with all rules (hours)
	@EVERY=1 SEEDS=200 Tests/Formal/Model/check.sh traces
	@Tests/Formal/Model/check.sh mutations
	@Tests/Formal/Model/check.sh controls

swift-build: needs ## build a small target for each set of compiler flags with Swift Build, the default from Swift 6.4 on
	Tests/Lint/swift-build.sh

slow-expressions: needs ## build everything, and fail on each expression that takes the type checker more than 2 s
	ELECTD_WARNINGS_AS_ERRORS=1 Packaging/build.sh .build-expressions/debug --build-tests \
		-Xswiftc -Xfrontend -Xswiftc -warn-long-expression-type-checking=2000

fuzz: ## test the daemon's parsers with generated input; TIME=60 seconds in all
	@Packaging/need.sh $(BUILD_NEEDS)
	@TIME=$(or $(TIME),60) Tests/Search/Fuzz/run.sh

sanitize: $(VENV)/ready ## run the Swift tests and real daemons with the address and the thread sanitizer (hours)
	@Packaging/need.sh $(BUILD_NEEDS)
	@Tests/Search/Sanitizers/run.sh

mutants: $(VENV)/ready ## break each rule in turn: a test must notice; SOME=1 takes one of each group
	@Packaging/need.sh $(BUILD_NEEDS) python3
	@python3 -B Tests/Search/Mutants/mutants.py $(if $(SOME),--some) \
		$(if $(SEEDS),--seeds $(SEEDS)) $(NAMES)

##@ Tests with real daemons, services and packages

# Only root can make the machines on which the package is installed, so only root needs the package.
test-host: build release-electbench ## tests that need root or systemd; skips what this machine cannot run, and says why
	@[ "$$(id -u)" -ne 0 ] || $(MAKE) deb rpm tar
	Tests/Root/run.sh
	Tests/Systemd/run.sh -m "not services"

test-services: root deb client-library ## PostgreSQL, Redis, nginx and other Debian services follow the leader; needs root; ALL=1
	Tests/Systemd/run.sh -m services

test-clients: debug-electd debug-electctl client-library ## every published client in every outage: its job must run once (two minutes)
	Tests/Interop/Clients/run.sh

test-outside: $(DAEMON) http ## tests with Prometheus, HAProxy, Chromium and databases; SELECT="-k NAME"
	$(HTTP) --product swift-reader
	Tests/Interop/run.sh $(SELECT)

test-operations: root deb ## the procedures of electd-operations(7), and the Ansible role; needs root; SELECT="-k playbooks"
	Tests/Operations/run.sh $(SELECT)
	$(if $(SELECT),,ELECTD_LAB_NAMED=1 Tests/Operations/run.sh -k two_and_a_witness)

test-packages: deb rpm tar ## check the packages with lintian, the versions of symbols, and make install
	@Tests/Systemd/Packages/symbols.sh
	@Tests/Systemd/Packages/install.sh
	@Tests/Systemd/Packages/check.sh

clean-root: ## README's commands in a minimal Debian 12 and 13; needs root (an hour); SUITES=
	for suite in $(or $(SUITES),bookworm trixie); do Tests/Systemd/Packages/clean-root.sh $$suite || exit 1; done

bus-recordings: root deb $(VENV)/ready ## record again the traffic of systemd 252 and 257 that `make test` replays; needs root
	@Packaging/need.sh iproute2 mmdebstrap strace systemd-container
	@$(PYTHON) -m pip install --quiet jeepney==0.9.0
	for suite in bookworm trixie; do ELECTD_LAB_SUITE=$$suite $(PYTHON) Tests/Runs/record_bus.py || exit 1; done

old-release: needs ## the packages of the previous release into dist/old/, to test upgrades
	Packaging/old-release.sh

include Benchmarks/targets.mk Tests/Runs/targets.mk

$(VENV)/ready: Tests/Harness/venv.sh
	@Packaging/need.sh $(TEST_NEEDS)
	Tests/Harness/venv.sh

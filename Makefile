# hquorum: `make help` lists what can be done here.
.DEFAULT_GOAL := help
SHELL := /bin/bash
export HBASE ?= 2.6.4
# A number of inputs: with a duration, Go's fuzzer sometimes reports its own deadline as a failure.
FUZZTIME ?= 50000x
# Set TEST to run some tests only: make test-peers TEST=TestHBase TESTFLAGS=-v
TEST ?= .

# $(call build,NAME,PACKAGE,FLAGS,MODULE): bin/NAME. Where much is to be compiled it says how far it is.
define build
@echo "building bin/$(1)"; \
all=$$(go -C ./$(4) list -deps $(2) | wc -l); \
go -C ./$(4) build -v $(3) -o $(CURDIR)/bin/$(1) $(2) 2>&1 | awk -v all=$$all \
  '/^[a-z][^ :]*$$/ { if (++n % 50 == 0) { print "  " n " packages compiled, of " all " at most"; fflush() } next } { print }'; \
exit $${PIPESTATUS[0]}
endef

.PHONY: demo
demo: ## a real HBase (HBASE=2.6.4 or 2.2.3) on hquorum; stays until Ctrl-C
	$(call build,demo,./tools/demo,,test)
	@exec bin/demo $(DEMOFLAGS)

.PHONY: demo-three
demo-three: ## the same on a quorum of three members: kill one, and watch
	$(call build,demo,./tools/demo,,test)
	@exec bin/demo --three $(DEMOFLAGS)

.PHONY: demo-move
demo-move: ## a real HBase on a real ZooKeeper, which hquorum replaces while HBase runs
	$(call build,demo,./tools/demo,,test)
	@exec bin/demo --move $(DEMOFLAGS)

# The tests leave the CPU idle while they wait for timeouts. Work that has no time limit fills these gaps, under nice.
.PHONY: test
test: ## checks, lint, unit tests, the comparison with ZooKeeper, three members, one real HBase
	@test/tools/stages check test-unit test-quick+test-one-hbase+lint

.PHONY: test-slow
test-slow: ## what CI runs after make test: all other real peers, more simulated seeds, the race detector
	@test/tools/stages test-rest+test-meanwhile test-alone test-race

RELEASE_TESTS := test-packages test-kubernetes test-upgrade test-disks test-flips test-install test-hdfs test-doctor \
  test-stack test-copies test-availability test-proxy deploy-lint
.PHONY: test-all
test-all: ## what CI leaves out, with a fresh seed unless SEED is given; takes hours and needs root
	@seed=$(if $(filter file,$(origin SEED)),$$((RANDOM * 32768 + RANDOM + 1)),$(SEED)); \
	trap 'echo "To repeat it: make test-all SEED=$$seed"' EXIT; \
	SEED=$$seed test/tools/stages $(RELEASE_TESTS) test-model test-seldom test-seeds fuzz robust

.PHONY: check
check: ## formatting, vet, and the rules of the project
	@files=$$(gofmt -l .); if [ -n "$$files" ]; then echo "not formatted (run gofmt -w):"; echo "$$files"; exit 1; fi
	go vet ./...
	go -C test vet ./...
	go -C test test -count 1 ./rules

.PHONY: generate
generate: ## writes the Go code in internal/hbase/pb from the .proto files
	rm -f internal/hbase/pb/*.pb.go
	go -C test/tools/generate run . $(CURDIR)/internal/hbase/pb $(CURDIR)/internal/hbase/pb

# Several packages run at once, because they spend much of their time waiting for sessions to expire.
PARALLEL ?= 4
GOTEST = test -vet=off -p $(PARALLEL) -count 1 -timeout 60m -run '$(TEST)'
.PHONY: test-unit
test-unit: ## the tests outside test/, which need only Go
	go $(GOTEST) ./... $(TESTFLAGS)

# make test runs these packages of test/, and one test of e2e/hbase. make test-slow runs all others, new ones too.
QUICK := compat/diff faults/members e2e/commands compat/openapi release/api
ONE_HBASE := ^TestOverThree$$
# These tests must have the CPU to themselves. The dashboard has to react within a second or two, and 8,000 clients
# have to reconnect within their session timeout.
ALONE := ^TestPage$$|^TestRealHBase$$|^TestManyReturn$$
# make test-all runs these, which cost minutes of CPU, and in which no hquorum server is under test.
SELDOM := ^TestMutants$$|^Test(Night|HBase)$$/on_3
# The folders with the longest tests come first. make check runs rules, and make test-all faults/logmodel.
LONGEST := ./faults/election ./e2e/hbase ./e2e/move ./faults/robust ./faults/away ./release/former \
  ./e2e/... ./faults/... ./compat/... ./release/...
REST = $$(go -C test list $(LONGEST) ./... | grep -vE $(patsubst %,-e '/test/%$$',$(QUICK) rules faults/logmodel))
.PHONY: test-quick test-one-hbase test-rest test-meanwhile test-alone
test-quick:
	go -C test $(GOTEST) -p 2 $(QUICK:%=./%) $(TESTFLAGS)
test-one-hbase:
	go -C test $(GOTEST) ./e2e/hbase $(if $(filter .,$(TEST)),-run '$(ONE_HBASE)') $(TESTFLAGS)
test-rest:
	go -C test $(GOTEST) -skip '$(ONE_HBASE)|$(ALONE)|$(SELDOM)' $(REST) $(TESTFLAGS)
test-alone:
	go -C test $(GOTEST) -p 1 ./e2e/browser ./faults/away -run '$(ALONE)' $(TESTFLAGS)
test-meanwhile:
	nice -n 19 go build -race $(RACED)
	nice -n 19 go $(GOTEST) ./internal/testkit/sim -long $(TESTFLAGS)

RACED = $$(go list ./... | grep -vE '/(test|cmd|deploy|examples)(/|$$)')
.PHONY: test-race
# By default, the race detector sleeps for a second after each package.
test-race: export GORACE := atexit_sleep_ms=100
test-race: ## the short tests of the libraries and the simulation under the race detector
	go test -vet=off -race -short $(RACED) -run '$(TEST)'
	go -C test test -vet=off -race -short ./compat/openapi -run '$(TEST)'

.PHONY: test-peers
test-peers: ## everything in test/: real ZooKeeper, etcd and HBase, which Maven and the Go proxy provide
	go -C test $(GOTEST) $(LONGEST) ./... $(TESTFLAGS)

.PHONY: test-model
test-model: ## checks the model of the log's design, which contains no code of hquorum
	go -C test $(GOTEST) ./faults/logmodel $(TESTFLAGS)

.PHONY: test-seldom
test-seldom: ## plants bugs for the elections' judge, and reads a real HBase's past from ZooKeeper's files
	go -C test $(GOTEST) ./faults/election ./e2e/past -run '$(SELDOM)' $(TESTFLAGS)

.PHONY: test-seeds
test-seeds: ## the simulation, random histories, the elections and the comparison with ZooKeeper, from SEED on
	go $(GOTEST) ./internal/testkit/sim -long -first $(SEED)
	go $(GOTEST) ./internal/server/web -first $(SEED) -seeds 200
	go -C test $(GOTEST) ./faults/election -first $(SEED)
	go -C test $(GOTEST) ./compat/diff -seed $(SEED)

.PHONY: test-install
test-install: ## go install and go get from a local clone; compiles everything again
	go -C test test -count 1 -timeout 30m ./release/install -all -run '$(TEST)' -v | $(FILTER)

.PHONY: test-packages
test-packages: ## installs and upgrades the .deb, the .rpm and the archive on a Debian in podman, kills the server, and fills its disk
	go -C test test -count 1 -timeout 30m ./release/packages -all -run '$(TEST)' -v | $(FILTER)

.PHONY: test-kubernetes
test-kubernetes: ## runs deploy/kubernetes on a Kubernetes with four nodes, kills, drains and upgrades it; needs root, and half an hour for the first build
	go -C test test -count 1 -timeout 60m ./release/kubernetes -all -run '$(TEST)' -v | $(FILTER)

.PHONY: test-upgrade
test-upgrade: ## upgrades from earlier releases and goes back, under a running HBase: one server, and three
	go -C test test -count 1 -timeout 60m ./e2e/hbase -all -run TestUpgrade -v | $(FILTER)

.PHONY: test-proxy
test-proxy: ## every page and form of the dashboard in a browser, behind an nginx with the manual's configuration
	go -C test test -count 1 ./e2e/browser -all -run TestBehindNginx -v | $(FILTER)

.PHONY: test-versions
test-versions: ## kills a region server and the master of HBase 1.7 and 3.0 with kill -9; hquorum has to notice at once
	go -C test test -count 1 -timeout 30m ./e2e/hbase -all -run TestCrashesOfVersions -v | $(FILTER)

.PHONY: test-hdfs
test-hdfs: ## has a living region server on a real HDFS taken for crashed under load, and checks every acknowledged row
	go -C test test -count 1 -timeout 30m ./e2e/hbase -all -run TestWrongVerdict -v | $(FILTER)

.PHONY: test-doctor
test-doctor: ## stages outages of a real HBase on HDFS, calls secure ones, and watches a healthy one for an hour
	go -C test test -p 1 -count 1 -timeout 200m ./e2e/hbase ./compat/sasl -all -run 'TestDoctor|TestProtectedHBase' -v | $(FILTER)

AVAILABILITY := go -C test test -count 1 -timeout 90m ./faults/availability -all -v -parallel 2
.PHONY: test-availability
test-availability: ## slow, stalled and full disks, pauses, outages and failing DNS, also under HBase; needs root
	$(AVAILABILITY) -run '$(TEST)' $(TESTFLAGS) | $(FILTER)

.PHONY: test-stack
test-stack: ## programs that share a quorum with HBase, each on hquorum: Kafka, Solr, HDFS, YARN, BookKeeper, Flink, Patroni, C
	go -C test test -count 1 -timeout 60m ./compat/stack -all -run '$(TEST)' -v | $(FILTER)

# Shows progress and results, not every line of every log.
FILTER := grep -v --line-buffered -E '^=== (RUN|PAUSE|CONT|NAME)' ; exit $${PIPESTATUS[0]}

# One seed after the other, the first of them SEED; ROBUST is for how long, and ROUNDS how many where it is empty.
SEED ?= 1
ROUNDS ?= 13
ROBUST ?=
ROBUSTFLAGS ?=
.PHONY: robust robust-machines robust-quorum
robust: robust-quorum robust-machines ## both of the following, each with ROBUST=10m, or ROUNDS=3 SEED=7
robust-machines: ## cuts machines off with nftables and pauses servers, under --unreachable-timeout; needs root
	go -C test test -count 1 -timeout 0 ./faults/machines -run TestMachines -v -seed $(SEED) -rounds $(ROUNDS) $(if $(ROBUST),-for $(ROBUST)) | $(FILTER)
robust-quorum: ## breaks three etcds and three hquorums under load, and checks what clients saw
	go -C test test -count 1 -timeout 0 ./faults/robust -run TestRobust -v -seed $(SEED) -rounds $(ROUNDS) $(if $(ROBUST),-for $(ROBUST)) $(ROBUSTFLAGS) | $(FILTER)

FLIPS ?= 1000
.PHONY: test-flips
test-flips: build ## flips bits in the files of one server and of one member of three, or cuts them short: FLIPS=1000 SEED=1
	HQUORUM_BIN=$(CURDIR)/bin/hquorum go -C test test -count 1 -timeout 0 -parallel 4 ./faults/disks -run TestFlips -v -seed $(SEED) -flips $(FLIPS) | $(FILTER)

COPIES ?= 200
.PHONY: test-copies
test-copies: build ## copies, restores and wipes the disks of three members in random orders: COPIES=200 SEED=1
	HQUORUM_BIN=$(CURDIR)/bin/hquorum go -C test test -count 1 -timeout 0 -parallel 4 ./faults/copies -v -seed $(SEED) -rounds $(COPIES) | $(FILTER)

CUTS ?= 12
.PHONY: test-disks
test-disks: build ## cuts the power of disks with a write cache, under one server and three: CUTS=12 SEED=1; needs root and FUSE
	HQUORUM_BIN=$(CURDIR)/bin/hquorum go -C test test -count 1 -timeout 0 ./faults/disks -run 'TestCacheIsLost|TestPowerCuts' -v -seed $(SEED) -cuts $(CUTS) | $(FILTER)

.PHONY: sim-mutants
sim-mutants: ## plants bugs in how one server writes for others; the simulation has to find each
	go test -count 1 -timeout 0 ./internal/testkit/sim -run TestPlanted -planted -v | $(FILTER)

.PHONY: robust-mutants
robust-mutants: ## plants bugs, one after the other; make robust has to find each
	go -C test test -count 1 -timeout 0 ./faults/robust -run 'TestPlantsFit|TestMutants' -v -mutants -seed $(SEED) $(ROBUSTFLAGS) | $(FILTER)

.PHONY: record
record: ## records what real HBases keep in their quorum, in hbasemodel/payload/testdata; RECORDFLAGS='2.6.4' for one version
	$(call build,record,./tools/record,,test)
	@exec bin/record $(RECORDFLAGS)

.PHONY: screenshots
screenshots: ## docs/img/*.png: the dashboard of a real HBase 2.6.4, or of SHOTFLAGS='--url http://host:port/'
	go -C test run ./e2e/browser/shots --out $(CURDIR)/docs/img $(SHOTFLAGS)

.PHONY: fuzz
fuzz: ## runs every fuzz target on 50,000 inputs, or for FUZZTIME=1m
	@set -e; for package in $$(go list ./...); do \
	  for target in $$(go test -list '^Fuzz' $$package | grep '^Fuzz' || true); do \
	    echo "$$package $$target"; go test $$package -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 100x; \
	  done; done

# These benchmarks measure the program as it is released.
MEASURED := bench bench-smoke bench-growth bench-three bench-scale bench-failover bench-move \
  bench-availability bench-recovery bench-takeover bench-locate profile
$(MEASURED): build
$(MEASURED): export HQUORUM_BIN ?= $(CURDIR)/bin/hquorum

.PHONY: bench
bench: ## compares hquorum with a real ZooKeeper, in half an hour; BENCHFLAGS='--only crud --json bench.json'
	$(call build,bench,./bench,,test)
	@exec bin/bench $(BENCHFLAGS)

.PHONY: bench-smoke
bench-smoke: ## the same in two minutes, only to see whether it works: the figures mean little
	$(call build,bench,./bench,,test)
	@exec bin/bench --smoke $(BENCHFLAGS)

.PHONY: bench-growth
bench-growth: ## how throughput and memory change with more connections, znodes, watches, sessions and data
	$(call build,bench,./bench,,test)
	@exec bin/bench --growth $(BENCHFLAGS)

.PHONY: bench-three
bench-three: ## three hquorums beside three ZooKeepers; across a network, as root: BENCHFLAGS='--rtt 2ms --fsync 1ms'
	$(call build,bench,./bench,,test)
	@exec bin/bench --three $(BENCHFLAGS)

.PHONY: bench-scale
bench-scale: ## three servers of each kind with 10,000 sessions, most of which end; and a restart with a million znodes
	$(call build,bench,./bench,,test)
	@exec bin/bench --scale $(BENCHFLAGS)

.PHONY: bench-parts
bench-parts: ## Go benchmarks of the hot code paths, with their allocations
	go test ./shim/... ./internal/shim/... ./hbasemodel/... ./lookout ./api ./dashboard -run '^$$' -bench . -benchmem

.PHONY: bench-takeover
bench-takeover: ## how long there is no active master after the old one has closed its session, on hquorum and on ZooKeeper
	go -C test run ./faults/election/takeover $(BENCHFLAGS)

.PHONY: bench-recovery
bench-recovery: ## how long HBase on HDFS takes to recover from a crash and from a vanished machine (needs root), on hquorum and on ZooKeeper; BENCHFLAGS=--hang
	go -C test run ./e2e/hbase/recovery $(BENCHFLAGS)

.PHONY: bench-machines
bench-machines: ## a member's CPU use when idle and with 1,000 region servers, beside version 1.1.0; needs root
	go -C test test -count 1 -timeout 30m ./faults/machines -run TestCost -v -cost 2m | $(FILTER)

.PHONY: bench-observers
bench-observers: build ## memory, CPU and a client's p99 with many clusters, queued WALs, dashboards and incidents
	HQUORUM_BIN=$(CURDIR)/bin/hquorum go -C test test -count 1 -timeout 30m ./faults/observers -run TestCost -v -cost 20s | $(FILTER)

.PHONY: bench-failover
bench-failover: ## how long three hquorums and three ZooKeepers take no write when their leader is killed, stopped or hangs
	go -C test run ./faults/members/failover $(BENCHFLAGS)

.PHONY: bench-availability
bench-availability: ## three hquorums and three ZooKeepers under the same troubles: CASES=stall/8s; needs root
	$(AVAILABILITY) -compare -run 'TestTroubles/$(CASES)' $(BENCHFLAGS) | $(FILTER)

.PHONY: bench-move
bench-move: ## how long a client finds no quorum when hquorum replaces a ZooKeeper, and when a leader dies
	go -C test run ./e2e/move/gap $(BENCHFLAGS)

.PHONY: bench-locate
bench-locate: ## how many regions a second hquorum finds, compared with HBase's Java client, and the delay after a crash
	go -C test run ./e2e/locate/rates $(BENCHFLAGS)

# The compiler optimises the code that this CPU profile shows to be hot. Under the name default.pgo, it would make
# go vet and go test compile every dependency twice.
PROFILE := cmd/hquorum/cpu.pgo
PROFILING := --profiles bin/profiles --rounds 1 --seconds 2 --quiet 0s
.PHONY: profile
profile: ## records cmd/hquorum/cpu.pgo again, from one server and from three; run it before a release
	$(call build,bench,./bench,,test)
	rm -rf bin/profiles
	bin/bench $(PROFILING) --servers hquorum --only 'crud|mixed' --shape '^(16x32|256x1)'
	bin/bench $(PROFILING) --servers members --three --shape '^(48|240)'
	go tool pprof -proto -symbolize none -output $(PROFILE) bin/hquorum bin/profiles/*.pprof

.PHONY: build
build: export CGO_ENABLED := 0
build: ## bin/hquorum, one static binary
	$(call build,hquorum,./cmd/hquorum,-trimpath -pgo $(PROFILE) -ldflags '-s -w')

# The commit that hquorum version names, and the time of every file.
COMMIT ?= $(shell git describe --always --abbrev=40 --exclude '*' --dirty 2>/dev/null)
SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2>/dev/null || echo 0)
DISTFLAGS ?=
.PHONY: dist
dist: ## dist/: .deb, .rpm, archives for linux and darwin on amd64 and arm64, lists of their parts, and checksums
	go run ./deploy/dist --commit '$(COMMIT)' --epoch '$(SOURCE_DATE_EPOCH)' $(DISTFLAGS)

.PHONY: dist-check
dist-check: ## builds linux/amd64 twice from scratch, and checks that the files are the same; takes minutes
	@deploy/dist/check

# Python's packages carry hadolint and the schemas of Kubernetes.
.PHONY: deploy-lint
deploy-lint: ## checks the Dockerfile, the Kubernetes manifests, the systemd unit and the manual pages
	@deploy/lint

# Code that is older than this commit is not linted.
RELEASED := 70f9f03
# Lines that are newer than this commit have at most 120 columns, and the failures in them have words.
NARROW := 387413b
.PHONY: lint
# So many files have moved since then that git would stop looking for renames, and take them all for new.
lint: export GIT_CONFIG_COUNT := 1
lint: export GIT_CONFIG_KEY_0 := diff.renameLimit
lint: export GIT_CONFIG_VALUE_0 := 10000
lint: ## runs golangci-lint on what has changed since commit 70f9f03
	@git cat-file -e $(RELEASED) || { echo "make lint needs the history since $(RELEASED): git fetch --unshallow"; exit 1; }
	@echo "golangci-lint (the first time it is built, which takes minutes)"
	@linter=$$(nice -n 19 go tool -modfile=test/tools/lint/go.mod -n golangci-lint) || exit; failed=0; \
	for module in . test; do \
	  for rules in --new-from-rev=$(RELEASED) "--new-from-rev=$(NARROW) --enable-only lll"; do \
	    (cd $$module && nice -n 19 $$linter run --allow-serial-runners $$rules ./...) || failed=1; \
	  done; \
	done; exit $$failed
	@if git diff -M -U0 $(NARROW) -- '*_test.go' | sed 's/fmt\.Errorf//g' | grep -E '^\+.*\.(Errorf|Fatalf)\("([^"[:alpha:]]|%[+#0-9.]*[[:alpha:]])*"'; then \
	  echo "these failures print bare values: say what the test got and what it wanted"; exit 1; fi

.PHONY: vulncheck
vulncheck: ## looks for known vulnerabilities in the code that hquorum calls; needs the internet
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

.PHONY: clean
clean: ## removes what make has built here
	rm -rf bin dist

.PHONY: help
help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

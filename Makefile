# hquorum: `make help` lists what can be done here.
.DEFAULT_GOAL := help
SHELL := /bin/bash
export HBASE ?= 2.6.4

# $(call build,NAME,PACKAGE,FLAGS,MODULE): bin/NAME. Where much is to be compiled it says how far it is.
define build
@echo "building bin/$(1)"; \
all=$$(go -C ./$(4) list -deps $(2) | wc -l); \
go -C ./$(4) build -v $(3) -o $(CURDIR)/bin/$(1) $(2) 2>&1 | awk -v all=$$all \
  '/^[a-z][^ :]*$$/ { if (++n % 50 == 0) { print "  " n " packages compiled, of " all " at most"; fflush() } next } { print }'; \
exit $${PIPESTATUS[0]}
endef

# These share their build cache with test/tools/suites.
demo demo-three demo-move check lint: export GOFLAGS := -gcflags=all=-dwarf=false $(shell go env GOFLAGS)
demo demo-three demo-move check lint: export CGO_ENABLED := 0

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

.PHONY: test
test: ## unit tests, the commands, the comparison with ZooKeeper, HBase on three members
	@test/tools/suites quick

.PHONY: test-ci
test-ci: ## what CI runs after make test: check, lint, races, a sample of each suite
	@test/tools/suites ci

SUITE := all
SEEDED = SEED=$${SEED:-$$((RANDOM * 32768 + RANDOM + 1))}
.PHONY: test-all
test-all: ## every suite, for hours, with a fresh seed; or SUITE=move TEST=TestLiveMoveKeepsSessions SEED=7
	@$(SEEDED) test/tools/suites $(SUITE)

.PHONY: test-missing
test-missing: ## the same, but only what has not passed on this commit; it continues a run
	@$(SEEDED) test/tools/suites --missing $(SUITE)

.PHONY: test-status
test-status: ## shows which suites have passed on this commit, or on which earlier one
	@test/tools/suites --status $(SUITE)

.PHONY: suites
suites: ## lists the suites
	@test/tools/suites

# Vet needs only the types of the dependencies, so their second compilation omits the optimisations.
.PHONY: check
check lint: export GOGC := 400
check: ## formatting, and vet for Linux and macOS
	@files=$$(gofmt -l .); if [ -n "$$files" ]; then echo "not formatted (run gofmt -w):"; echo "$$files"; exit 1; fi
	GOOS=linux go -C test vet github.com/hquorum/hquorum/...
	GOOS=darwin GOARCH=arm64 go -C test vet -gcflags 'all=-N -l -dwarf=false' github.com/hquorum/hquorum/...

.PHONY: generate
generate: ## writes the Go code in internal/hbase/pb from the .proto files
	rm -f internal/hbase/pb/*.pb.go
	go -C test/tools/generate run . $(CURDIR)/internal/hbase/pb $(CURDIR)/internal/hbase/pb

.PHONY: record
record: ## records the znodes of real HBases as test data; RECORDFLAGS=2.6.4 for one
	$(call build,record,./tools/record,,test)
	@exec bin/record $(RECORDFLAGS)

.PHONY: screenshots
screenshots: ## docs/img/*.png: the dashboard of a simulated cluster
	go -C test run ./e2e/browser/shots --out $(CURDIR)/docs/img

# The benchmarks, by NAME. docs/benchmarks.md says what each one measures.
RUN := go -C test run
MEASURE := go -C test test -count 1 -timeout 0 -v
bench.one = bin/bench
bench.smoke = bin/bench --smoke
bench.growth = bin/bench --growth
bench.three = bin/bench --three --only three
bench.lookups = bin/bench --three --only look-ups
bench.scale = bin/bench --scale
bench.takeover = $(RUN) ./faults/election/takeover
bench.recovery = $(RUN) ./e2e/hbase/recovery
bench.failover = $(RUN) ./faults/members/failover
bench.move = $(RUN) ./e2e/move/gap
bench.locate = $(RUN) ./e2e/locate/rates
bench.machines = $(MEASURE) ./faults/machines -run '^$$' -bench Cost -benchtime 1x
bench.observers = $(MEASURE) ./faults/observers -run '^$$' -bench Cost -benchtime 1x
bench.wide = $(MEASURE) ./bench/wide -run '^$$' -bench Wide -benchtime 1x
bench.availability = TEST_SUITE=availability $(MEASURE) ./faults/availability -parallel 2 -compare \
  -run 'TestTroubles/$(CASES)'
bench.disks = TEST_SUITE=availability $(MEASURE) ./faults/availability -compare -run 'TestSlowDisks/$(CASES)'
bench.parts = go test ./shim/... ./internal/zkserver/... ./internal/storage/... ./hbasemodel/... ./api \
  ./internal/monitor/... ./internal/web/dashboard -run '^$$' -bench . -benchmem
NAME := one
ifndef bench.$(NAME)
$(error NAME must be one of: $(sort $(patsubst bench.%,%,$(filter bench.%,$(.VARIABLES)))))
endif

# These measure the program as it is released.
bench profile: build
bench profile: export HQUORUM_BIN ?= $(CURDIR)/bin/hquorum

.PHONY: bench
bench: ## compares hquorum with ZooKeeper; NAME=three and others: see docs/benchmarks.md
	$(call build,bench,./bench,,test)
	$(bench.$(NAME)) $(BENCHFLAGS)

# The compiler optimises the code that this CPU profile shows to be hot. Under the name default.pgo, it would make
# go vet and go test compile every dependency twice.
PROFILE := cmd/hquorum/cpu.pgo
PROFILING := --profiles bin/profiles --rounds 1 --seconds 2 --quiet 0s
.PHONY: profile
profile: ## records cmd/hquorum/cpu.pgo again; run it before a release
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
dist: ## dist/: .deb, .rpm and archives, lists of their parts, and checksums
	go run ./deploy/dist --commit '$(COMMIT)' --epoch '$(SOURCE_DATE_EPOCH)' $(DISTFLAGS)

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
	@linter=$$(go tool -modfile=test/tools/lint/go.mod -n golangci-lint) || exit; failed=0; \
	for module in . test; do \
	  for rules in --new-from-rev=$(RELEASED) "--new-from-rev=$(NARROW) --enable-only lll"; do \
	    (cd $$module && $$linter run --allow-serial-runners $$rules ./...) || failed=1; \
	  done; \
	done; exit $$failed
	@if git diff -M -U0 $(NARROW) -- '*_test.go' | sed 's/fmt\.Errorf//g' | grep -E '^\+.*\.(Errorf|Fatalf)\("([^"[:alpha:]]|%[+#0-9.]*[[:alpha:]])*"'; then \
	  echo "these failures print bare values: say what the test got and what it wanted"; exit 1; fi

.PHONY: vulncheck
vulncheck: ## looks for known vulnerabilities; needs the internet
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

.PHONY: clean
clean: ## removes what make has built here
	rm -rf bin dist

.PHONY: help
help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-12s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# `make help` lists the targets that have a ## comment, under the headings that begin with ##@.
GO ?= go
# The race detector needs a C compiler on Linux.
RACE := $(if $(shell command -v $${CC:-cc} 2>/dev/null),-race)
GO_RACE = $(if $(RACE),CGO_ENABLED=1) $(GO)
# Other programs that some tests need; .ci/run installs them.
PEERS = unbound gdnsd knotd named nsd pdns_server sqlite3 dnsperf kdig nsupdate knsupdate
PEERS += zonemaster-cli dnsviz delv ldns-verify-zone certbot lego pebble
PEERS += pgbouncer redis-server redis-sentinel mariadbd patroni etcd nginx haproxy caddy apache2 curl exim4
PEERS += prometheus promtool prometheus-alertmanager fstrm_capture dnstap-read skopeo helm tofu
# Further programs for `make e2e` and `make faults`, which run resolvers and nodes in network namespaces, as root.
E2E_PEERS = kresd ip nft external-dns
export PATH := $(CURDIR)/bin/tools:$(PATH)
VERSION ?= $(shell sh deploy/version.sh)
# Every step compiles with the flags in deploy/goflags, so that the steps share Go's build cache. They leave out debug
# information, which the linker would strip, and gin's msgpack support, which is unused and slow to compile.
FLAGS := $(shell cat deploy/goflags)
export GOFLAGS := $(filter-out $(FLAGS),$(shell $(GO) env GOFLAGS)) $(FLAGS)
export CGO_ENABLED = 0
# The compiler and the linker collect garbage only near this limit, which saves about a quarter of their time.
LAZY_GC = -toolexec 'env GOGC=off GOMEMLIMIT=1GiB'

# Node.js is needed only to change or check the UI. The binary embeds the committed web/ui/dist.zip.
NPM := $(shell node -e 'process.exit(parseInt(process.versions.node) >= 20 ? 0 : 1)' 2>/dev/null && command -v npm 2>/dev/null)

.PHONY: build run ui docs site packages reproducible geo clean help
.PHONY: test check check-go check-ui test-all test-long test-black-box test-race test-slow compile-black-box compile-race test-unprivileged test-replay peers
.PHONY: fuzz sim sim-clients sim-edges e2e rekey-test faults recipes certificates anycast traffic current dnssec kubernetes ui-stories terraform packages-test
.PHONY: bench bench-everything bench-burst bench-memory bench-age bench-drills bench-edges soak harm real-clients brownouts oceans roles

##@ Build

build: ## build bin/meridian
	@[ -e bin/meridian ] || echo 'Compiling Meridian. The first build takes two to ten minutes on two cores.'
	$(GO) build $(LAZY_GC) -ldflags '-s -w -X main.version=$(VERSION)' -o bin/meridian ./cmd/meridian

run: build ## the three-region demo on loopback
	./bin/meridian demo

ui: web/ui/node_modules/.installed ## rebuild web/ui/dist.zip after a change to the UI or to web/openapi.yaml (needs npm)
	cd web/ui && npm run --silent types && npm run --silent tsc && npm run --silent build

web/ui/node_modules/.installed: web/ui/package-lock.json
	cd web/ui && npm ci --ignore-scripts --no-audit --no-fund && touch node_modules/.installed

docs: ## write the manual's generated pages again, after a change to their sources
	$(GO) run $(LAZY_GC) ./cmd/meridian/internal/reference
	$(GO) test $(LAZY_GC) -vet off ./cmd/meridian -run TestCommandsPage -update

site: build ## the manual as a static website, in bin/site
	rm -rf bin/site
	./bin/meridian export-manual bin/site

ARCHES ?= amd64 arm64
PROVIDERS ?= $(ARCHES:%=linux_%) darwin_arm64
packages: bin/tools/nfpm ## binaries, deb, rpm, container image, Terraform provider, SBOMs and checksums in bin/packages
	rm -rf bin/packages
	$(GO) run ./deploy/release -version '$(VERSION)' -arches '$(ARCHES)' -providers '$(PROVIDERS)'

reproducible: bin/tools/nfpm ## build the last commit's packages twice, once without Go's build cache, and compare them; ARCHES=amd64 PROVIDERS= is fastest
	sh deploy/release/reproduce.sh ARCHES='$(ARCHES)' PROVIDERS='$(PROVIDERS)'

# These tools stay out of go.mod because of their many dependencies. Unoptimized, they compile faster.
TOOLS = helm nfpm pebble external-dns
TOOL_helm = helm.sh/helm/v3/cmd/helm@v3.22.2
TOOL_nfpm = github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.47.0
TOOL_pebble = github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3
TOOL_external-dns = sigs.k8s.io/external-dns@v0.21.0
$(TOOLS:%=bin/tools/%):
	GOBIN="$(CURDIR)/bin/tools" $(GO) install -gcflags 'all=-N -l -dwarf=false' -gcflags std=-dwarf=false -ldflags '-s -w' $(TOOL_$(@F))

# ExternalDNS changed its annotation prefix between these two versions.
bin/tools/external-dns-0.21 bin/tools/external-dns-0.22: bin/tools/external-dns-%:
	GOBIN="$(CURDIR)/$@.tmp" $(GO) install -gcflags 'all=-N -l -dwarf=false' -ldflags '-s -w' sigs.k8s.io/external-dns@v$*.0
	mv $@.tmp/external-dns $@ && rmdir $@.tmp

geo: ## rebuild the embedded country data (needs npm)
	policy/geo/gen/rebuild.sh

clean: ## remove bin, and the UI's dependencies and unpacked build
	rm -rf bin web/ui/node_modules web/ui/dist

help: ## list the targets
	@echo 'Usage: make [TARGET]. The default is build.'
	@awk '/^##@ / { print "\n" substr($$0, 5) } /^[a-z0-9-]+:.* ## / { text = $$0; sub(/.* ## /, "", text); sub(/:.*/, ""); printf "  %-18s %s\n", $$0, text }' Makefile

##@ Test

# Many tests wait more than they compute, so a small machine runs more packages at once than it has cores. On a larger
# one Go decides, because it knows a container's CPU limit and getconf does not.
OVERCOMMIT = $(shell n=$$(getconf _NPROCESSORS_ONLN); [ $$n -gt 4 ] || echo -p $$((n + 2)))
TEST_FLAGS = $(LAZY_GC) -vet off $(OVERCOMMIT)

# Packages start in the order given. These take longest, and would otherwise end the run alone.
LONGEST = ./raftstore ./web ./cmd/meridian/node ./probes

# Property tests draw the same cases in every run, so that a failure belongs to the change under test. `make sim` draws
# new ones.
export RAPID_SEED ?= 1

# The quick suite does not compile the packages whose tests all need real nodes or other servers, nor the Terraform
# provider, whose libraries take a minute.
ONLY_SLOW = $(addprefix %/test/,bench conformance dnssec faults kubernetes packaging terraform ttlwindow) %/terraform-provider-meridian
WITH_TESTS = $(shell $(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./...)

test: ## the quick suite
	@$(GO) test $(TEST_FLAGS) -short -timeout 10m $(LONGEST) $(filter-out $(ONLY_SLOW),$(WITH_TESTS))
	@echo 'This was the quick suite. It left out the race detector, the slowest unit tests, most seeds of the simulations'
	@echo 'and property tests, the Terraform provider, and the tests with real nodes or other servers, except one failover'
	@echo 'and one drain. To run them all: make test-all'

check: check-go check-ui ## formatting, vet, staticcheck, go.mod, and with npm the UI's types and unit tests

check-go: ## only the checks of the Go code
	@out=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$out" ] || { echo "gofmt would change:"; echo "$$out"; exit 1; }
	$(GO) vet ./...
	$(GO) tool staticcheck ./...
	$(GO) mod tidy -diff

check-ui: $(if $(NPM),web/ui/node_modules/.installed) ## only the checks of the UI (needs npm)
	$(if $(NPM),cd web/ui && npm run --silent types && npm run --silent check && npm run --silent build -- --check,@echo 'No npm: the UI is not checked.')

test-all: peers ## every test: the quick suite, and the next four targets
	@$(MAKE) --no-print-directory -k test test-long test-black-box test-race test-slow

# These only compute. The race detector would find nothing in them, and make them ten times slower.
PURE = ./policy/... ./web/internal/suggest ./cmd/terraform-provider-meridian
PURE += $(addprefix ./cmd/meridian/,accesslog internal/manual internal/reference test/answers test/compat test/house tfconfig)
# These are the exceptions, which start goroutines: a whole package, and single tests of others.
CONCURRENT = ./policy/budget
CONCURRENT_TESTS = -run 'Concurrent|ReplayIsDeterministic' ./policy/change ./policy/cowtree ./policy/snapshot

# shortened takes a list of packages, and returns those in which the quick suite skips or shortens tests.
shortened = $(sort $(dir $(shell grep -rlE --include '*_test.go' 'testing\.Short|peertest\.' $(1:/...=))))

# The simulations only compute too, but are in a package that runs under the race detector.
SIMULATIONS = -run TestSimulation

# This target and the next three run their later commands even if one fails.
test-long: ## what the quick suite shortens among the tests that only compute
	$(GO) test $(LAZY_GC) -vet off -timeout 60m $(call shortened,$(PURE)) ./cmd/terraform-provider-meridian; first=$$?; \
	$(GO) test $(LAZY_GC) -vet off -timeout 60m $(SIMULATIONS) ./cmd/meridian/node && exit $$first

# These tests start the built program, so the race detector would only watch the tests themselves.
BLACK_BOX = $(addprefix ./cmd/meridian/test/,e2e terraform docs dnssec packaging faults ttlwindow clients kubernetes)
# Its burst of requests takes every core, and would make the others' nodes time out.
BURST = ./cmd/meridian/test/bench

# Each of these black-box tests takes a minute or so, or compiles or computes so much that other tests' nodes time out.
SLOW_TESTS = TestE2EPanic TestE2EChangeForSmallestNode TestE2ECrashLoopOfChecks TestSidecarsOfAFleet TestRandomEdits
SLOW_TESTS += TestReferenceExamples TestProductionPageFrom TestReplaceEveryMachine TestPrometheusWatches
SLOW_TESTS += TestE2EFlattenedHostname TestE2EHandover TestScripts TestCertificateClients TestDocsExamples$$ TestDrillsFromCI
SLOW_TESTS += TestRecipeSitesTwoAndOne TestRecipeSitesOneAndOne TestChartSurvivesRescheduling TestChartRecovers

# Two packages at once make two tests for each core. A test's nodes use the CPU while they wait too, so with more
# tests the run gets no shorter, and probes and elections time out.
test-black-box: peers compile-black-box ## the tests that start the built program
	$(GO) test $(LAZY_GC) -vet off -p 2 -timeout 60m -skip $(call any_of,$(SLOW_TESTS)) $(BLACK_BOX); first=$$?; \
	$(GO) test $(TEST_FLAGS) -timeout 30m $(BURST) && exit $$first

# These mostly compute, and take minutes each under the race detector. The tests of ./cmd/meridian/node run much of their
# concurrent code with it, so only test-slow uses it on their own tests.
SLOW_TO_RACE = ./web ./dnsserver/answer $(addprefix ./cmd/meridian/,client migrate node/notify test/requests test/scenarios)
SLOW_TO_RACE += $(addprefix ./cmd/meridian/node/internal/,admission incidents window) $(CONFORMANCE)
SLOW_TO_RACE += ./policy/capacity ./policy/geo
CONFORMANCE = ./cmd/meridian/test/conformance

# These compare Meridian with other DNS servers. The long forms of the rest of SLOW_TO_RACE are left to test-slow.
COMPARED = $(CONFORMANCE) ./cmd/meridian/migrate

# These take longest under the race detector, which runs the rest of their packages in test-race.
SLOW_RACED_TESTS = TestSimulation TestSystemdUnit TestRandomNamesDoNotGrowHeap TestReportsAtAConstantRate TestBigWriteAcrossLeaders
SLOW_RACED_TESTS += TestOthersJoinWhatWasRecovered TestOneDamagedFile TestRekeyWithoutSomeMembers TestRecoverDuringRekey
SLOW_RACED_TESTS += TestAllKnownNodesAreReplaced TestClientsLeaveABrownoutInTime TestConfirmSurvivesPacketLoss
SLOW_RACED_TESTS += TestConfirmFindsFailuresQuickly TestHostileResponses TestAgreesWithCurl
SLOW_RACED_TESTS += TestWhatIsNotABrownout TestTenThousandChecksSpread TestConfirmBoundsProbesPerVantage TestManualLeavesTheRunningCommandAlone

# any_of turns a list of tests into a pattern for -run or -skip.
any_of = '$(subst $() ,|,$(strip $1))'

RACED = $(filter-out $(shell $(GO) list $(BLACK_BOX) $(BURST) $(PURE) $(SLOW_TO_RACE)),$(WITH_TESTS)) $(CONCURRENT)

test-race: peers ## the tests that run Meridian's goroutines in their own process, most with the race detector
	@$(if $(RACE),,echo 'No C compiler: running without the race detector.')
	$(GO_RACE) test $(RACE) $(TEST_FLAGS) -timeout 60m -skip $(call any_of,$(SLOW_RACED_TESTS)) $(filter-out $(SLOW_TO_RACE),$(LONGEST)) $(RACED); first=$$?; \
	$(GO_RACE) test $(RACE) $(TEST_FLAGS) -short $(CONCURRENT_TESTS); second=$$?; \
	$(GO) test $(TEST_FLAGS) -timeout 60m $(COMPARED) && exit $$((first || second))

test-slow: peers compile-black-box ## the longest black-box and property tests, and the race detector on the tests that mostly compute
	$(GO) test $(LAZY_GC) -vet off -p 1 -timeout 60m -run $(call any_of,$(SLOW_TESTS)) $(BLACK_BOX); first=$$?; \
	$(GO_RACE) test $(RACE) $(TEST_FLAGS) -timeout 60m $(SLOW_TO_RACE); second=$$?; \
	$(GO) test $(TEST_FLAGS) -timeout 60m $(call shortened,$(SLOW_TO_RACE)); third=$$?; \
	$(GO_RACE) test $(RACE) $(TEST_FLAGS) -timeout 60m -run $(call any_of,$(SLOW_RACED_TESTS)) $(RACED) && exit $$((first || second || third))

# These two targets only compile, and CI calls them while its cores would otherwise be idle. The black-box tests depend
# on compile-black-box, because a compiler beside them would starve their nodes.
compile-black-box:
	$(GO) list $(LAZY_GC) -export -test $(BLACK_BOX) ./cmd/terraform-provider-meridian >/dev/null

compile-race:
	$(GO_RACE) list $(RACE) $(LAZY_GC) -export -test $(RACED) >/dev/null

# These behave differently without root: thread priorities, raw sockets, inherited sockets, programs and file owners.
PRIVILEGED = -run 'Priority|ICMP|Socket|TestExec|GracefulRestart|TestRecover|TestNode|Local|DataDir|TestBackups'
PRIVILEGED += ./cmd/meridian/node ./probes ./web ./dnsserver ./cmd/meridian/node/internal/datadir

test-unprivileged: ## as root: the tests that depend on privileges again, as the user nobody
	$(GO) test $(TEST_FLAGS) -count 1 -timeout 20m -exec '$(CURDIR)/.ci/unprivileged' $(PRIVILEGED)

test-replay: ## only the logs of earlier releases, which this build must apply as they did
	$(GO) test $(LAZY_GC) -vet off -count 1 -v -run '^TestReplayReleasedLogs$$' ./policy/change

peers: ## name the programs that some tests need and that are not installed
	@missing=; for p in $(PEERS); do PATH=$$PATH:/usr/sbin command -v $$p >/dev/null 2>&1 || missing="$$missing $$p"; done; \
	if [ -n "$$missing" ]; then echo "Not installed:$$missing. The tests that need them are skipped. .ci/run lists the Debian packages (make e2e also needs knot-resolver and nftables), and make bin/tools/NAME builds $(TOOLS)."; fi

FUZZTIME ?= 5m
FUZZ ?= Fuzz
fuzz: ## every fuzz target whose name matches FUZZ, for FUZZTIME each, as in FUZZ=MySQL FUZZTIME=30s; `make test` runs only their seeds
	@failed=; for pkg in $$(git grep -l '^func Fuzz' -- '*_test.go' | xargs -n 1 dirname | sort -u); do \
		for name in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' $$pkg/*_test.go | grep -E '$(FUZZ)'); do \
			echo "$$pkg $$name"; \
			$(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x ./$$pkg || failed="$$failed $$pkg:$$name"; \
		done; \
	done; [ -z "$$failed" ] || { echo "Findings in:$$failed"; exit 1; }

sim: ## 1,000 random schedules of faults over five simulated machines, and 1,000 against what clients get
	MERIDIAN_SIM=$${MERIDIAN_SIM:-1000} $(GO) test -count 1 -run TestSimulation -timeout 120m ./cmd/meridian/node
	MERIDIAN_SIM=1 $(GO) test -count 1 -run TestConfirmSurvivesPacketLoss ./probes
	MERIDIAN_SIM=1 $(GO) test -count 1 -v -run TestSimulation ./policy/shed
	RAPID_SEED=0 RAPID_CHECKS=500 $(GO) test -count 1 -timeout 60m ./policy/...

sim-clients: ## only the 1,000 schedules against what clients get, and 20 of partial failures
	MERIDIAN_SIM=$${MERIDIAN_SIM:-1000} $(GO) test -vet off -run TestSimulationOfClients -timeout 120m ./cmd/meridian/node
	MERIDIAN_SIM=100 $(GO) test -vet off -run TestSimulationOfBrownouts -timeout 120m ./cmd/meridian/node

sim-edges: ## ten schedules against what clients get from five voters and 100 edges, a tenth of them dead, slow or cut off
	MERIDIAN_SIM=$${MERIDIAN_SIM:-100} MERIDIAN_SIM_EDGES=100 $(GO) test -vet off -count 1 -run TestSimulationOfEdges -timeout 120m ./cmd/meridian/node

e2e: PEERS += $(E2E_PEERS)
e2e: build peers $(if $(NPM),web/ui/node_modules/.installed) ## the end-to-end tests many times, with percentiles, and all stories of the UI; as root, with knot-resolver and nftables, also failover through real resolvers
	MERIDIAN_E2E_RUNS=$${MERIDIAN_E2E_RUNS:-30} $(GO) test -count 1 -v -run TestE2E -timeout 180m -p 1 ./cmd/meridian/test/e2e ./cmd/meridian/test/dnssec ./cmd/meridian/test/ttlwindow
	@if [ -n "$(NPM)" ] && command -v $${CHROMIUM:-chromium} >/dev/null; then cd web/ui && node stories/run.mjs; else echo 'Not installed: npm or chromium. The stories of the UI are skipped (Debian: apt-get install nodejs npm chromium).'; fi

rekey-test: ## rekey real nodes under queries, with the leader killed in each step, and with all nodes restarted in each
	MERIDIAN_REKEY=all $(GO) test -count 1 -v -run TestRekey -timeout 30m ./cmd/meridian/test/e2e

ui-stories: build web/ui/node_modules/.installed ## a short set of stories of the UI, with a real browser against a real demo (needs npm and chromium)
	cd web/ui && node stories/run.mjs --short

faults: ## check clients' answers while machines die, lose their disks and are upgraded from each release, on a LAN and across oceans (as root, with iproute2 and nftables); takes meridian-COMMIT from the directory MERIDIAN_RELEASES instead of building it
	MERIDIAN_FAULTS=1 $(GO) test -count 1 -v -run TestFault -timeout 60m ./cmd/meridian/test/faults
	MERIDIAN_FAULTS=oceans $(GO) test -count 1 -v -run TestFault -timeout 90m ./cmd/meridian/test/faults

recipes: ## every recipe with nodes on three continents and 1% loss (as root, with iproute2); MERIDIAN_CURRENT adds the servers of make current; takes 12 minutes
	MERIDIAN_RECIPES=$${MERIDIAN_RECIPES:-90s} $(GO) test -count 1 -v -run TestRecipe -parallel 3 -timeout 60m ./cmd/meridian/test/docs

certificates: bin/tools/pebble ## certbot and lego 4 in two regions, in the layout of docs/start/production.md (as root, with nsd and unbound)
	MERIDIAN_CERTIFICATES=1 $(GO) test -count 1 -v -run TestProductionPage ./cmd/meridian/test/docs

anycast: ## the recipe in deploy/anycast against a real router (as root, with bird2, iproute2 and dig)
	MERIDIAN_ANYCAST=1 $(GO) test -count 1 -v -run TestAnycast -timeout 15m ./cmd/meridian/test/faults

traffic: ## drains with keep-alive clients in Go and Node.js, behind unbound, nginx, HAProxy and Prometheus, also with a dead log shipper or exporter
	MERIDIAN_TRAFFIC=1 $(GO) test -count 1 -v -run TestTrafficLeaves -timeout 20m ./cmd/meridian/test/e2e

current: ## the probes, and as root the recipes, against current servers, whose bin directories MERIDIAN_CURRENT=DIR:DIR lists
	@[ -n '$(MERIDIAN_CURRENT)' ] || { echo 'Set MERIDIAN_CURRENT=DIR:DIR... to the bin directories of Patroni 4 from PyPI, and of mysql-server, mysql-client, mongodb, postgresql, go-cockroach, seaweedfs and minio-server from conda-forge.'; exit 1; }
	MERIDIAN_CURRENT='$(MERIDIAN_CURRENT)' $(GO) test -count 1 -v -run 'Current|Agrees|^TestPostgres' -timeout 30m ./probes
	MERIDIAN_CURRENT='$(MERIDIAN_CURRENT)' $(GO) test -count 1 -v -run TestRecipe -timeout 30m ./cmd/meridian/test/docs

dnssec: ## rollovers, outages and moves of signed zones, watched by three validating resolvers (as root, with knot-resolver)
	MERIDIAN_E2E_RUNS=1 $(GO) test -count 1 -v -run 'TestLab$$|TestE2ELab' -timeout 60m ./cmd/meridian/test/dnssec

kubernetes: bin/tools/external-dns-0.21 bin/tools/external-dns-0.22 ## two versions of ExternalDNS, and the Helm chart, against real API servers (needs etcd, helm from make bin/tools/helm, and kube-apiserver from conda-forge's kubernetes-server); the first run is slow
	MERIDIAN_KUBERNETES=1 $(GO) test -count 1 -v -timeout 30m ./cmd/meridian/test/kubernetes

TF ?= tofu
terraform: ## the provider under OpenTofu, or Terraform with TF=terraform: every example in docs/ (as root), and 1,000 resources while the leader dies
	MERIDIAN_TERRAFORM=1 MERIDIAN_TF=$(TF) $(GO) test -count 1 -v -timeout 30m ./cmd/meridian/test/terraform

packages-test: bin/tools/nfpm bin/tools/helm ## install, upgrade and remove the packages, and run the image and chart (as root, with debootstrap, systemd-container, rpm, skopeo and umoci)
	MERIDIAN_PACKAGES=1 $(GO) test -count 1 -v -run 'TestPackage|TestChart' -timeout 60m ./cmd/meridian/test/packaging

##@ Measure

bench: build ## the cost of an answer, compared with gdnsd, Knot DNS, NSD and PowerDNS where they are installed; draws docs/performance.svg
	$(GO) test -run '^$$' -bench . -benchmem ./policy/snapshot ./policy/geo ./dnsserver/...
	MERIDIAN_BENCH=1 MERIDIAN_BENCH_SVG=$(CURDIR)/docs/performance.svg $(GO) test -count 1 -v -run TestBench -timeout 90m -p 1 ./cmd/meridian/test/bench ./cmd/meridian/node
	MERIDIAN_BENCH=1 MERIDIAN_BENCH_CORES=2 MERIDIAN_BENCH_PEERS=gdnsd $(GO) test -count 1 -v -run TestBenchServers -timeout 30m ./cmd/meridian/test/bench

bench-everything: ## failovers, drains, plans and more with every feature switched on, at up to 10,000 services (needs nsd)
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchEverything -timeout 60m ./cmd/meridian/test/bench

bench-burst: ## the memory of a node with 10,000 services in 2 GiB, and the time of a drain, during bursts on every route (needs nsd)
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchBurst -timeout 60m ./cmd/meridian/test/bench

bench-memory: ## five shapes of configuration grown until a node with 1 GiB refuses more, and its peak in a lost region and a restart (needs nsd)
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchMemory -timeout 90m ./cmd/meridian/test/bench

DAYS ?= 365
bench-age: ## the cost of a start and a write on three nodes, over DAYS of deployments and autoscaling; DAYS=30 takes three minutes
	MERIDIAN_BENCH_DAYS=$(DAYS) $(GO) test -count 1 -v -run 'TestAge$$' -timeout 0 ./cmd/meridian/test/bench

bench-drills: ## the recovery time of an outage drill beside that of the real outage, for three monitors; takes two minutes
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchOutageDrills -parallel 3 ./cmd/meridian/test/bench

bench-edges: ## traffic, CPU, probes, failovers and drains of three voters with 0, 4 and 12 edges, or the numbers in MERIDIAN_BENCH_EDGES (as root, with iproute2); takes five minutes
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchEdges -timeout 60m ./cmd/meridian/test/bench

SOAK ?= 1h
soak: ## queries, changes and failovers on three nodes for the time in SOAK, after which their resources must have levelled off (needs nsd)
	MERIDIAN_SOAK=$(SOAK) $(GO) test -count 1 -v -run TestSoak -timeout 0 ./cmd/meridian/test/bench

harm: ## failed requests with and without maxFailureRate, confirm and spreads, in 500 simulated worlds; takes eight minutes
	MERIDIAN_WORLDS=$${MERIDIAN_WORLDS:-320} $(GO) test -count 1 -v -run NoHarm -timeout 60m ./cmd/meridian/test/requests

real-clients: $(if $(NPM),web/ui/node_modules/.installed) ## how long curl, Go, Node.js, Java and Chromium fail after their region does (as root, with nginx, unbound, nftables and two idle cores); takes six minutes
	MERIDIAN_CLIENTS=$${MERIDIAN_CLIENTS:-1} $(GO) test -count 1 -v -run TestRealClients -timeout 120m ./cmd/meridian/test/clients

brownouts: ## how soon three nodes leave a pool that fails a share of its requests; takes nine minutes
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchBrownoutTimes -timeout 20m ./cmd/meridian/test/bench

oceans: ## failover times, drains on a lossy link and an hour at rest, with nodes and an edge 80 to 280 ms apart (as root, with iproute2); fails on a lost drain, a needless election or a false alarm, and takes over an hour
	MERIDIAN_OCEANS=$${MERIDIAN_OCEANS:-10} $(GO) test -count 1 -v -run TestOceans -timeout 150m ./cmd/meridian/test/faults

roles: ## how long answers take to follow the primary of a PostgreSQL cluster, over 20 switchovers by Patroni
	MERIDIAN_ROLES=$${MERIDIAN_ROLES:-20} $(GO) test -count 1 -v -run TestRolesFollowed -timeout 30m ./cmd/meridian/test/e2e

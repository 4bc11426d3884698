# `make help` lists the targets that have a ## comment, under the headings that begin with ##@.
GO ?= go
# The race detector needs a C compiler on Linux.
RACE := $(if $(shell command -v $${CC:-cc} 2>/dev/null),-race)
WITH_RACE = $(if $(RACE),CGO_ENABLED=1)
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
# The compiler, the linker and vet collect garbage only near this limit, which saves about a quarter of their time.
LAZY_GC = -toolexec 'env GOGC=off GOMEMLIMIT=1GiB'

# Node.js is needed only to change or check the UI. The binary embeds the committed web/ui/dist.zip.
NPM := $(shell node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null && command -v npm 2>/dev/null)

.PHONY: build run ui docs site packages reproducible geo clean help
.PHONY: test check check-go check-ui test-all test-units test-black-box test-race gate-tests compile-black-box
.PHONY: test-slow test-slow-black-box test-slow-race test-raced-program test-unprivileged test-complete test-replay peers
.PHONY: fuzz sim sim-clients sim-edges e2e rekey-test faults faults-lan faults-oceans upgrades-lan upgrades-oceans mixed-lan mixed-oceans
.PHONY: recipes certificates anycast traffic current current-probes dnssec kubernetes ui-stories ui-stories-all terraform packages-test
.PHONY: bench bench-everything bench-burst bench-memory bench-age bench-drills bench-edges soak harm real-clients brownouts oceans roles

##@ Build

build: ## build bin/meridian
	@[ -e bin/meridian ] || echo 'Compiling Meridian. The first build takes a few minutes on two cores.'
	$(GO) build $(LAZY_GC) -ldflags '-s -w -X main.version=$(VERSION)' -o bin/meridian ./cmd/meridian

run: build ## the three-region demo on loopback
	./bin/meridian demo

ui: web/ui/node_modules/.installed ## rebuild web/ui/dist.zip after a change to the UI or to web/openapi.yaml (needs npm)
	cd web/ui && npm run --silent types && npm run --silent tsc && npm run --silent build

web/ui/node_modules/.installed: web/ui/package-lock.json
	cd web/ui && npm ci --ignore-scripts --no-audit --no-fund && touch node_modules/.installed

docs: ## write the manual's generated pages again, after a change to their sources
	$(GO) run $(LAZY_GC) ./cmd/internal/manual/reference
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
TOOLS = helm nfpm pebble
TOOL_helm = helm.sh/helm/v3/cmd/helm@v3.22.2
TOOL_nfpm = github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
TOOL_pebble = github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3
$(TOOLS:%=bin/tools/%):
	GOBIN="$(CURDIR)/bin/tools" $(GO) install -gcflags 'all=-N -l -dwarf=false' -gcflags std=-dwarf=false -ldflags '-s -w' $(TOOL_$(@F))

# ExternalDNS changed its annotation prefix between these two versions.
bin/tools/external-dns-0.21 bin/tools/external-dns-0.22: bin/tools/external-dns-%:
	GOBIN="$(CURDIR)/$@.tmp" $(GO) install -gcflags 'all=-N -l -dwarf=false' -ldflags '-s -w' sigs.k8s.io/external-dns@v$*.0
	mv $@.tmp/external-dns $@ && rmdir $@.tmp

bin/tools/external-dns: bin/tools/external-dns-0.21
	ln -f $< $@

geo: ## rebuild the embedded country data (needs npm)
	policy/answers/geo/gen/rebuild.sh

clean: ## remove bin, and the UI's dependencies and unpacked build
	rm -rf bin web/ui/node_modules web/ui/dist

help: ## list the targets
	@echo 'Usage: make [TARGET]. The default is build.'
	@awk '/^##@ / { print "\n" substr($$0, 5) } /^[a-z0-9-]+:.* ## / { text = $$0; sub(/.* ## /, "", text); sub(/:.*/, ""); printf "  %-18s %s\n", $$0, text }' Makefile

##@ Test

# A test states its own tier: see cmd/test/tier. The targets only choose packages and subjects. testrun runs
# the packages of -nodes one at a time, after the others and with nothing beside them.
TESTRUN = $(GO) tool testrun
TEST_FLAGS = $(LAZY_GC) -vet off -timeout 60m
LONG = MERIDIAN_TIER=long

# Property tests draw the same cases in every run, so that a failure belongs to the change under test. `make sim` draws
# new ones.
export RAPID_SEED ?= 1

# tested returns those of the given packages that have tests. mentioning returns those whose tests match an expression.
tested = $(patsubst $(MODULE)/%,./%,$(shell $(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $1))
mentioning = $(filter $(call tested,./...),$(call folders,$1,*_test.go))
folders = $(patsubst %/,%,$(sort $(dir $(shell grep -rlE --include '$2' --exclude-dir node_modules --exclude-dir bin '$1' .))))
MODULE = github.com/meridian-gtm/meridian

# The tests of BLACK_BOX start the built program. Those of WITH_NODES start that, nodes in their own process, or other
# servers.
BLACK_BOX = $(filter ./cmd/test/%,$(call mentioning,harness\.Main))
WITH_NODES = ./raftstore ./dnsserver ./cmd/internal/node $(call mentioning,(harness|peertest)\.[A-Z])
PROVIDER = ./cmd/terraform-provider-meridian

# run_tests returns the command that tests the given packages. Flags of go test can follow it.
run_tests = $(TESTRUN) -units '$(filter-out $(WITH_NODES),$1)' -nodes '$(filter $(WITH_NODES),$1)' -- $(TEST_FLAGS)

# black_box is like run_tests, but takes the names of folders in cmd/test.
black_box = $(TESTRUN) -nodes '$(addprefix ./cmd/test/,$1)' -- $(TEST_FLAGS) -count 1

# A suite that is run by hand prints all its output, which has measured times. .ci/run only prints failures.
VERBOSE = $(if $(MERIDIAN_RESULTS),,-v)

# The quick suite does not compile the packages whose tests all need real nodes or other servers, nor the Terraform
# provider, whose libraries take a minute. Packages start in the order given, so the longest come first.
QUICK_NODES = ./raftstore ./cmd/test/e2e
QUICK_FIRST = ./web ./cmd/internal/node ./probes
NOT_QUICK = $(addprefix %/test/,bench conformance dnssec faults kubernetes packaging released terraform ttlwindow) $(PROVIDER)
QUICK = $(QUICK_FIRST) $(filter-out $(QUICK_FIRST) $(QUICK_NODES) $(NOT_QUICK),$(call tested,./...))

test: ## the quick suite
	@echo 'The quick suite leaves out the race detector, the slowest unit tests, most seeds of the simulations and property'
	@echo 'tests, the Terraform provider, and the tests with real nodes or other servers, except one failover and one drain.'
	@$(TESTRUN) -units '$(QUICK)' -nodes '$(QUICK_NODES)' -- $(TEST_FLAGS) -short -timeout 10m

check: check-go check-ui ## formatting, vet, staticcheck, go.mod, and with npm the UI's types and unit tests

# -toolexec does not apply to staticcheck, so it gets a higher GOGC instead, which about doubles its memory.
check-go: ## only the checks of the Go code
	@out=$$(gofmt -l $$(git ls-files '*.go')); [ -z "$$out" ] || { echo "gofmt would change:"; echo "$$out"; exit 1; }
	$(GO) vet $(LAZY_GC) ./...
	$(if $(LAZY_GC),GOGC=400) $(GO) tool staticcheck ./...
	$(GO) mod tidy -diff

check-ui: $(if $(NPM),web/ui/node_modules/.installed) ## only the checks of the UI (needs npm)
	$(if $(NPM),cd web/ui && npm run --silent types && npm run --silent check && npm run --silent build -- --check,@echo 'Skipped: the checks and unit tests of the UI, because Node.js 26 or npm is not installed.')

# After the quick suite, the gate runs the tests that call tier.Gate, in the packages of MARKED.
MARKED = $(call folders,^\s*tier\.Gate\W,*_test.go)
GATE_TESTS = $(shell awk -F '[^A-Za-z0-9_]' '/^func / { name = $$2 } /^\ttier\.Gate/ { print name }' $(wildcard $(MARKED:%=%/*_test.go)))
ONLY_MARKED = -run '$(subst $() ,|,$(GATE_TESTS:%=^%$$))'

# The gate runs these with the race detector, and the long tier every package that starts goroutines.
RACED = $(call tested,./raftstore/... ./dnsserver/...)
WITH_GOROUTINES = $(filter $(call tested,./...),$(call folders,^\s*go \w|\.Go\W|AfterFunc|httptest\.New\w*Server,*.go))

gate-tests: ## name the tests that are marked for the gate
	@printf '%s\n' $(GATE_TESTS)

test-units: ## the gate: the unit tests that the quick suite leaves out
	@$(TESTRUN) -units '$(filter $(NOT_QUICK),$(call tested,./...))' -- $(TEST_FLAGS) -short; first=$$?; \
	$(call run_tests,$(filter-out $(BLACK_BOX),$(MARKED))) $(ONLY_MARKED) && exit $$first

test-black-box: build ## the gate: the marked tests that start the built program
	@$(call run_tests,$(filter $(BLACK_BOX),$(MARKED))) $(ONLY_MARKED)

test-race: ## the gate: raftstore and dnsserver, with the race detector if you have a C compiler
	@$(if $(RACE),,echo 'Skipped: the race detector, because a C compiler is not installed.')
	@$(WITH_RACE) $(call run_tests,$(RACED)) $(RACE)

test-all: peers ## the quick suite and the next three targets, which is most of .ci/run all; takes hours
	@$(MAKE) --no-print-directory -k test test-slow test-slow-black-box test-slow-race

test-slow: ## the long tier: every test that does not start the built program
	@$(LONG) $(call run_tests,$(filter-out $(BLACK_BOX),$(call tested,./...)))

FOLDERS ?= $(notdir $(BLACK_BOX))
test-slow-black-box: compile-black-box ## the long tier: the tests that start the built program, or only those in FOLDERS, as in FOLDERS='e2e docs'
	@$(LONG) $(call black_box,$(FOLDERS)) -timeout 180m

# The tests of policy are mostly computation, which the race detector makes ten times slower, so they run with -short.
SLOW_RACED = $(filter-out $(BLACK_BOX),$(sort $(RACED) $(call tested,./probes/... ./cmd/internal/node/...) $(WITH_GOROUTINES)))

test-slow-race: ## the long tier: the race detector on every package that starts goroutines
	@$(if $(RACE),,echo 'Skipped: the race detector, because a C compiler is not installed.')
	@$(WITH_RACE) $(call run_tests,$(filter ./policy%,$(SLOW_RACED))) $(RACE) -short; first=$$?; \
	$(LONG) $(WITH_RACE) $(call run_tests,$(filter-out ./policy%,$(SLOW_RACED))) $(RACE) && exit $$first

# A raced node is several times slower, so these are tests that allow much time.
test-raced-program: ## failovers, drains, a rekey and an upgrade, against a program with the race detector (needs a C compiler; the upgrade needs root)
	@[ -n '$(RACE)' ] || { echo 'Skipped: the race detector, because a C compiler is not installed.'; exit; }; \
	$(LONG) MERIDIAN_TEST_RACE=1 $(call black_box,e2e faults) -run '^TestFailoverAndDrain$$|^TestE2ERealFailover$$|^TestE2EEdges$$|^TestRekey$$/^plain$$|^TestFaultRollingUpgrade$$'

# The black-box tests build these programs themselves, and would otherwise compile them beside other tests' nodes.
compile-black-box:
	$(GO) build $(LAZY_GC) ./cmd/meridian $(PROVIDER)

# These behave differently without root: thread priorities, raw sockets, inherited sockets, programs and file owners.
PRIVILEGED = -run 'Priority|ICMP|Socket|TestExec|GracefulRestart|TestRecover|TestNode|Local|DataDir|TestBackups'

test-unprivileged: ## as root: the tests that depend on privileges again, as the user nobody
	@[ "$$(id -u)" = 0 ] || { echo 'Not root, so the other targets have tested that already.'; exit; }; \
	$(call run_tests,./cmd/internal/node ./probes ./web ./dnsserver ./cmd/internal/node/local/datadir) -count 1 -exec '$(CURDIR)/.ci/unprivileged' $(PRIVILEGED)

test-complete: ## check that the results that .ci/run has left in bin/ci account for every test
	$(TESTRUN) check bin/ci/*.jsonl

test-replay: ## only the logs of earlier releases, which this build must apply as they did
	$(GO) test $(LAZY_GC) -vet off -count 1 -v -run '^TestReplayReleasedLogs$$' ./policy/writes/change

peers: ## name the programs that some tests need and that are not installed
	@missing=; for p in $(PEERS); do PATH=$$PATH:/usr/sbin command -v $$p >/dev/null 2>&1 || missing="$$missing $$p"; done; \
	if [ -n "$$missing" ]; then echo "Not installed:$$missing. The tests that need them are skipped. .ci/run lists the Debian packages (make e2e also needs knot-resolver and nftables), and make bin/tools/NAME builds $(TOOLS) external-dns."; fi

FUZZTIME ?= 5m
FUZZ ?= Fuzz
fuzz: ## every fuzz target whose name matches FUZZ, for FUZZTIME each, as in FUZZ=MySQL FUZZTIME=30s; `make test` runs only their seeds
	@failed=; for pkg in $$(git grep -l '^func Fuzz' -- '*_test.go' | xargs -n 1 dirname | sort -u); do \
		for name in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' $$pkg/*_test.go | grep -E '$(FUZZ)'); do \
			echo "$$pkg $$name"; \
			$(TESTRUN) -units ./$$pkg -- $(TEST_FLAGS) -timeout 0 -v -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x || failed="$$failed $$pkg:$$name"; \
		done; \
	done; [ -z "$$failed" ] || { git ls-files -o '*/testdata/fuzz/*' | xargs tail -v -n +1; echo "Findings in:$$failed"; exit 1; }

sim: ## 1,000 random schedules of faults over five simulated machines, and 1,000 against what clients get
	MERIDIAN_SIM=$${MERIDIAN_SIM:-1000} $(GO) test -count 1 -run TestSimulation -timeout 120m ./cmd/internal/node
	MERIDIAN_SIM=1 $(GO) test -count 1 -run TestConfirmSurvivesPacketLoss ./probes
	MERIDIAN_SIM=1 $(GO) test -count 1 -v -run TestSimulation ./policy/writes/shed
	RAPID_SEED=0 RAPID_CHECKS=500 $(GO) test -count 1 -timeout 60m ./policy/...

sim-clients: ## only the 1,000 schedules against what clients get, and 20 of partial failures
	MERIDIAN_SIM=$${MERIDIAN_SIM:-1000} $(TESTRUN) -units ./cmd/internal/node -- $(TEST_FLAGS) -run TestSimulationOfClients -timeout 120m
	MERIDIAN_SIM=100 $(TESTRUN) -units ./cmd/internal/node -- $(TEST_FLAGS) -run TestSimulationOfBrownouts -timeout 120m

sim-edges: ## ten schedules against what clients get from five voters and 100 edges, a tenth of them dead, slow or cut off
	MERIDIAN_SIM=$${MERIDIAN_SIM:-100} MERIDIAN_SIM_EDGES=100 $(GO) test -vet off -count 1 -run TestSimulationOfEdges -timeout 120m ./cmd/internal/node

e2e: PEERS += $(E2E_PEERS)
e2e: build peers ## the end-to-end tests many times, with percentiles, and all stories of the UI; as root, with knot-resolver and nftables, also failover through real resolvers
	$(LONG) MERIDIAN_E2E_RUNS=$${MERIDIAN_E2E_RUNS:-30} $(call black_box,e2e dnssec ttlwindow) -v -run TestE2E -timeout 180m
	@$(MAKE) --no-print-directory ui-stories-all

rekey-test: ## rekey real nodes under queries, with the leader killed in each step, and with all nodes restarted in each
	$(LONG) $(call black_box,e2e) -v -run TestRekey

# stories returns the command that runs the UI's stories with the given flags, or says what they lack.
stories = @if ! command -v $${CHROMIUM:-chromium} >/dev/null; then echo 'Skipped: the stories of the UI, because chromium is not installed.'; \
	elif [ -z "$(NPM)" ]; then echo 'Skipped: the stories of the UI, because Node.js 26 is not installed.'; \
	else cd web/ui && node stories/run.mjs $1; fi

ui-stories: build $(if $(NPM),web/ui/node_modules/.installed) ## the gate's stories of the UI, with a real browser against a real demo (needs npm and chromium)
	$(call stories,--short)

ui-stories-all: build $(if $(NPM),web/ui/node_modules/.installed) ## every story of the UI, on each screen or on those in SCREENS, as in SCREENS=390-dark
	$(call stories,$(SCREENS:%=--variant=%))

faults: ## check clients' answers while machines die, lose their disks and are upgraded, on a LAN and across oceans (as root, with iproute2 and nftables); keeps the releases that it builds in bin/releases, or in MERIDIAN_RELEASES
	@$(MAKE) --no-print-directory -k faults-lan upgrades-lan mixed-lan faults-oceans upgrades-oceans mixed-oceans

# Each of these parts of faults takes under an hour.
ON_LAN = $(LONG) $(call black_box,faults) $(VERBOSE) -timeout 90m
ON_OCEANS = MERIDIAN_FAULTS=oceans $(ON_LAN)
UPGRADES = 'TestFaultVersionsAreMixed|TestFaultRollingUpgrade|TestFaultVersionIsSkipped'

faults-lan: ## a part of faults: those without earlier releases, on a LAN
	$(ON_LAN) -skip $(UPGRADES)

faults-oceans: ## the same across oceans
	$(ON_OCEANS) -run TestFault -skip $(UPGRADES)

upgrades-lan: ## a part of faults: a rolling upgrade from the previous release, and one that skips a release, on a LAN
	$(ON_LAN) -run 'TestFaultRollingUpgrade|TestFaultVersionIsSkipped'

upgrades-oceans: ## the same across oceans
	$(ON_OCEANS) -run 'TestFaultRollingUpgrade|TestFaultVersionIsSkipped'

mixed-lan: ## a part of faults: Raft snapshots between this version and the previous release, on a LAN
	$(ON_LAN) -run TestFaultVersionsAreMixed

mixed-oceans: ## the same across oceans
	$(ON_OCEANS) -run TestFaultVersionsAreMixed

recipes: ## every recipe with nodes on three continents and 1% loss (as root, with iproute2); MERIDIAN_CURRENT adds the servers of make current
	$(LONG) MERIDIAN_RECIPES=$${MERIDIAN_RECIPES:-90s} $(call black_box,docs) $(VERBOSE) -run TestRecipe

certificates: bin/tools/pebble ## certbot and lego 4 in two regions, in the layout of docs/start/production.md (as root, with nsd and unbound)
	$(LONG) $(call black_box,docs) -v -run TestProductionPage

anycast: ## the recipe in deploy/anycast against a real router (as root, with bird2, iproute2 and dig)
	$(LONG) $(call black_box,faults) -v -run TestAnycast

traffic: ## drains with keep-alive clients in Go and Node.js, behind unbound, nginx, HAProxy and Prometheus, also with a dead log shipper or exporter
	$(LONG) $(call black_box,e2e) -v -run TestTrafficLeaves

current: ## the probes, and as root the recipes, against current servers, whose bin directories MERIDIAN_CURRENT=DIR:DIR lists
	@[ -n '$(MERIDIAN_CURRENT)' ] || { echo 'Set MERIDIAN_CURRENT=DIR:DIR... to the bin directories of Patroni 4 from PyPI, and of mysql-server, mysql-client, mongodb, postgresql, go-cockroach, seaweedfs and minio-server from conda-forge.'; exit 1; }
	@$(MAKE) --no-print-directory current-probes
	$(LONG) $(call black_box,docs) $(VERBOSE) -run TestRecipe

current-probes: ## only the probes of make current
	$(LONG) $(call run_tests,./probes) $(VERBOSE) -count 1 -run 'Current|Agrees|^TestPostgres'

dnssec: ## rollovers, outages and moves of signed zones, watched by three validating resolvers (as root, with knot-resolver)
	$(LONG) $(call black_box,dnssec) -v

kubernetes: bin/tools/helm ## two versions of ExternalDNS, and the Helm chart, against real API servers (needs etcd, and kube-apiserver from conda-forge's kubernetes-server); the first run is slow
	@$(MAKE) --no-print-directory -k bin/tools/external-dns-0.21 bin/tools/external-dns-0.22 || echo 'Skipped: the tests of a version of ExternalDNS that could not be built.'
	$(LONG) $(call black_box,kubernetes) $(VERBOSE)

TF ?= tofu
terraform: compile-black-box ## the provider under OpenTofu, or Terraform with TF=terraform: every example in docs/ (as root), and 1,000 resources while the leader dies
	$(LONG) MERIDIAN_TF=$(TF) $(call black_box,terraform) $(VERBOSE)

packages-test: bin/tools/nfpm bin/tools/helm ## install, upgrade and remove the packages, and run the image and chart (as root, with debootstrap, systemd-container, rpm, skopeo and umoci)
	$(LONG) $(call black_box,packaging) $(VERBOSE)

##@ Measure

bench: build ## the cost of an answer, compared with gdnsd, Knot DNS, NSD and PowerDNS where they are installed; draws docs/performance.svg
	$(GO) test -run '^$$' -bench . -benchmem ./policy/answers/snapshot ./policy/answers/geo ./dnsserver/...
	MERIDIAN_BENCH=1 MERIDIAN_BENCH_SVG=$(CURDIR)/docs/performance.svg $(GO) test -count 1 -v -run TestBench -timeout 90m -p 1 ./cmd/test/bench ./cmd/internal/node
	MERIDIAN_BENCH=1 MERIDIAN_BENCH_CORES=2 MERIDIAN_BENCH_PEERS=gdnsd $(GO) test -count 1 -v -run TestBenchServers -timeout 30m ./cmd/test/bench

bench-everything: ## failovers, drains, plans and more with every feature switched on, at up to 10,000 services (needs nsd)
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchEverything -timeout 60m ./cmd/test/bench

bench-burst: ## the memory of a node with 10,000 services in 2 GiB, and the time of a drain, during bursts on every route (needs nsd)
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchBurst -timeout 60m ./cmd/test/bench

bench-memory: ## five shapes of configuration grown until a node with 1 GiB refuses more, and its peak in a lost region and a restart (needs nsd)
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchMemory -timeout 90m ./cmd/test/bench

DAYS ?= 365
bench-age: ## the cost of a start and a write on three nodes, over DAYS of deployments and autoscaling, and what remains in their lists; DAYS=30 takes three minutes
	MERIDIAN_BENCH_DAYS=$(DAYS) $(GO) test -count 1 -v -run 'TestAge$$' -timeout 0 ./cmd/test/bench

bench-drills: ## the recovery time of an outage drill beside that of the real outage, for three monitors; takes two minutes
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchOutageDrills -parallel 3 ./cmd/test/bench

bench-edges: ## traffic, CPU, probes, failovers and drains of three voters with 0, 4 and 12 edges, or the numbers in MERIDIAN_BENCH_EDGES (as root, with iproute2); takes five minutes
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchEdges -timeout 60m ./cmd/test/bench

SOAK ?= 1h
soak: ## queries, changes and failovers on three nodes for the time in SOAK, after which their resources must have levelled off (needs nsd)
	MERIDIAN_SOAK=$(SOAK) $(GO) test -count 1 -v -run TestSoak -timeout 0 ./cmd/test/bench

harm: ## failed requests with and without maxFailureRate, confirm and spreads, in 500 simulated worlds; takes eight minutes
	MERIDIAN_WORLDS=$${MERIDIAN_WORLDS:-320} $(GO) test -count 1 -v -run NoHarm -timeout 60m ./cmd/test/requests

real-clients: $(if $(NPM),web/ui/node_modules/.installed) ## how long curl, Go, Node.js, Java and Chromium fail after their region does (as root, with nginx, unbound, nftables and two idle cores); takes six minutes
	MERIDIAN_CLIENTS=$${MERIDIAN_CLIENTS:-1} $(GO) test -count 1 -v -run TestRealClients -timeout 120m ./cmd/test/clients

brownouts: ## how soon three nodes leave a pool that fails a share of its requests; takes nine minutes
	MERIDIAN_BENCH=1 $(GO) test -count 1 -v -run TestBenchBrownoutTimes -timeout 20m ./cmd/test/bench

oceans: ## failover times, drains on a lossy link and an hour at rest, with nodes and an edge 80 to 280 ms apart (as root, with iproute2); fails on a lost drain, a needless election or a false alarm, and takes over an hour
	MERIDIAN_OCEANS=$${MERIDIAN_OCEANS:-10} $(GO) test -count 1 -v -run TestOceans -timeout 150m ./cmd/test/faults

roles: ## how long answers take to follow the primary of a PostgreSQL cluster, over 20 switchovers by Patroni
	MERIDIAN_ROLES=$${MERIDIAN_ROLES:-20} $(GO) test -count 1 -v -run TestRolesFollowed -timeout 30m ./cmd/test/e2e

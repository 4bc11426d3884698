package node

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// TestSimulationOfClients is the judge of docs/reference/guarantees.md. It draws a configuration and a schedule of faults from
// each seed, and compares clients' answers and operators' notifications with the truth. It takes the same environment
// variables as TestSimulation.
func TestSimulationOfClients(t *testing.T) {
	tier.LongWithRace(t, "a simulation, which mostly computes; make test runs it without the detector")
	first := simSetting("MERIDIAN_SIM_SEED", 1)
	for seed := first; seed < first+simSeeds(); seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), drawSimConfig, (*simJudge).outages) })
		})

		if seed%10 == 1 {
			t.Run(fmt.Sprint("drills,seed=", seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), drawSimConfig, (*simJudge).outageDrills) })
			})
		}

		if seed%10 == 2 {
			t.Run(fmt.Sprint("sites,seed=", seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), drawSitesConfig, (*simJudge).siteTrouble) })
			})
		}

		if seed%4 == 3 {
			t.Run(fmt.Sprint("pages,seed=", seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), drawPagedConfig, (*simJudge).pagedTrouble) })
			})
		}

		if seed%4 == 1 {
			t.Run(fmt.Sprint("nodes,seed=", seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), drawSimConfig, (*simJudge).nodeTrouble) })
			})
			t.Run(fmt.Sprint("addresses,seed=", seed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { withJudge(t, uint64(seed), drawAddressConfig, (*simJudge).addressTrouble) })
			})
		}
	}
}

// simTick is how often reports, verdicts and island mode step. The product takes 0.1 to 1 s.
const simTick = time.Second

// simJudge is one schedule: a world, a cluster in it, resolvers and clients.
type simJudge struct {
	*simConfig
	simLog
	t       *testing.T
	ctx     context.Context
	rand    *rand.Rand // for the test's own goroutine, and only for draws that every run makes
	chance  *simChance // for all other draws
	dir     string
	running sync.WaitGroup

	eachTick func() // may be nil

	truth            atomic.Pointer[simTruth]
	changed, rewired time.Time // when anything last changed, and when the network did
	controls         uint64    // the sum of the controls at the last tick
	byID             map[string]*simEndpoint
	losses           []health.Loss
	drains           map[string]uint64 // by the operator: control ID to index

	byName          map[string]*simVantage
	vantages        []*simVantage // the voters and the agents
	voters, servers []*simVantage // servers adds the edges
	responder       answer.Responder
	resolvers       []*simResolver // one in each region, and a public one
	upstreams       []simUpstream

	history []simMoment
	held    [simMaxEndpoints]time.Time // until when a resolver may hold each endpoint
	offered [simMaxEndpoints]time.Time // when a node last had each endpoint in any answer
	spread  [simMaxEndpoints]time.Time // when each endpoint was last in a spread
	pager   simPager
	story   []string
	faults  map[string]bool
}

// simMoment records the world at one tick, and what each node answered in it.
type simMoment struct {
	at       time.Time
	truth    *simTruth
	answers  []*simAnswers // nil for a node that clients cannot reach
	led      []bool
	withheld []uint32 // by service, the endpoints that the leader does not hand out; nil without one
}

// simAnswers holds the answers of one view, by service, client region and address family.
type simAnswers [][simMaxRegions][2]simReply

// simReply joins the responses to one question.
type simReply struct {
	endpoints     uint32 // a bit for each
	empty, failed bool   // NODATA; SERVFAIL
	ttl           uint32 // the largest
}

func (r *simReply) add(addresses []netip.Addr) {
	r.empty = r.empty || len(addresses) == 0
	for _, a := range addresses {
		r.endpoints |= 1 << (a.As16()[15] - 1)
	}
}

func (r simReply) has(e *simEndpoint) bool { return r.endpoints&(1<<e.index) != 0 }

// withJudge calls schedule with a judge whose configuration draw makes from a seed.
func withJudge(t *testing.T, seed uint64, draw func(*rand.Rand) *simConfig, schedule func(*simJudge)) {
	r := rand.New(rand.NewPCG(seed, 1))
	ctx, cancel := context.WithCancel(t.Context())
	j := &simJudge{simConfig: draw(r), t: t, ctx: ctx, rand: r, chance: &simChance{seed: seed}, dir: simDir(t), byID: map[string]*simEndpoint{}, drains: map[string]uint64{}, faults: map[string]bool{}}
	defer func() {
		cancel()
		j.running.Wait()
		if t.Failed() {
			t.Logf("again: MERIDIAN_SIM_SEED=%d MERIDIAN_SIM=1 go test -run %s ./cmd/internal/node\nnodes in %v, agents in %v, references: %v, grace: %v, manager: %v\n%s%s",
				seed, path.Dir(t.Name()), j.nodes, j.agents, j.references, j.grace, j.managed, j.document, strings.Join(j.story, "\n"))
		}
	}()

	j.start()
	schedule(j)
}

// outages runs and checks a schedule of clean failures, drains and drills.
func (j *simJudge) outages() {
	r := j.rand
	j.run(j.probing + 3*simTick)
	for range 2 + r.IntN(2) {
		for range 1 + r.IntN(2) {
			simPick(r, simEvents...)(j, r.IntN(j.regions))
			j.run(time.Duration(r.IntN(8)) * time.Second)
		}
		for end := time.Now().Add(2 * time.Minute); !j.stableFor(j.ttl+3*simTick) && time.Now().Before(end); {
			j.run(simTick)
		}
	}

	for region := range j.regions { // reports are written when a failure is over
		j.restore(region)
	}

	j.restoreNetwork(0)
	j.run(j.probing + j.ttl + 12*time.Second)
	j.checkReports()
}

func (j *simJudge) start() {
	truth := &simTruth{simAddressTruth: j.addresses, term: 1}
	if j.database != nil {
		truth.primary = j.database.endpoints[0]
	}

	j.truth.Store(truth)
	j.byName = map[string]*simVantage{}
	j.changed, j.responder.UDPSize = time.Now(), 1232
	for _, e := range j.endpoints {
		j.byID[e.String()] = e
	}

	config, err := document.Decode([]byte(j.document), "document")
	if err != nil {
		j.t.Fatal(err)
	}

	founder := policy.Member{ID: "ns1", Node: "ns1", Feature: feature.Latest}
	bodies := []change.Body{change.InitCluster{Cluster: policy.Cluster{ID: "c1"}, Member: founder, Token: policy.Token{ID: "t", Hash: []byte{1}, Role: "admin"}, Feature: feature.Latest}}
	for _, z := range simZones(int(simHostTTL/time.Second), 10) {
		bodies = append(bodies, change.PutZone{Zone: z})
	}

	if j.paged {
		bodies = append(bodies, simRoutingKey)
	}

	j.states = []*policy.State{policy.NewState()}
	for _, b := range append(bodies, change.PutConfig{Config: *config}) {
		if _, err := j.commit(change.Change{Actor: "test", Body: b}); err != nil {
			j.t.Fatal(err)
		}
	}

	for i, region := range j.nodes {
		j.addVantage(fmt.Sprint("ns", i+1), region, false)
	}

	for i, region := range j.agents {
		j.addVantage(fmt.Sprint("agent", i+1), region, true)
	}

	for i := range j.edgeCount {
		j.addEdge(fmt.Sprint("edge", i+1), i%j.regions)
	}

	j.losses = health.Losses(j.state())
	for region := range j.regions + 1 {
		j.resolvers = append(j.resolvers, &simResolver{address: simClient(region), subnets: region == j.regions, aliasFirst: j.rand.IntN(2) == 0, rand: j.chance.stream("resolver", region)})
	}

	for _, v := range j.servers {
		v.applied = 1
		r := j.chance.stream("answers", v.name)
		j.upstreams = append(j.upstreams, func(q simQuestion, from netip.Addr) *dns.Msg {
			if !j.answersQueries(v) {
				return nil
			}
			return j.ask(v, q, from, r.Uint64())
		})
	}
}

// answersQueries reports whether a node answers the clients that reach its region.
func (j *simJudge) answersQueries(v *simVantage) bool {
	return !j.truth.Load().vanished[v.region] && !v.stopped && !v.witness && !v.stranded.Withholding()
}

func (j *simJudge) ask(v *simVantage, q simQuestion, from netip.Addr, random uint64) *dns.Msg {
	return simAsk(&j.responder, v.dns.View(), q, answer.Request{Client: from, Rand: random, Mono: int64(time.Since(v.started))})
}

// run lets time pass, and checks every tick.
func (j *simJudge) run(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		j.tick()
		j.checkNodes()
		j.checkResolvers()
		j.checkClaims()
	}
}

// tick lets one tick pass, and records its answers.
func (j *simJudge) tick() {
	time.Sleep(simTick)
	synctest.Wait()
	if j.database != nil && !j.byHand {
		j.manage()
	}
	if j.eachTick != nil {
		j.eachTick()
	}

	j.work(len(j.history))
	synctest.Wait()
	if sum := j.state().Controls.Sum(); sum != j.controls {
		j.controls, j.changed = sum, time.Now()
	}
	j.observe()
}

// observe records what each node answers now.
func (j *simJudge) observe() {
	m := simMoment{at: time.Now(), truth: j.truth.Load(), answers: make([]*simAnswers, len(j.servers))}
	for i, v := range j.servers {
		if view := v.dns.View(); view != v.view {
			v.view = view
			v.answers = j.sample(v)
			v.withheld = j.withheld(v)
		}
		if v == j.leader {
			m.withheld = v.withheld
		}

		for _, e := range j.endpoints {
			if slices.ContainsFunc(v.withheld, func(bits uint32) bool { return bits&(1<<e.index) == 0 }) {
				j.offered[e.index] = m.at
			}
		}

		m.led = append(m.led, v.led)
		if !j.answersQueries(v) {
			continue
		}

		m.answers[i] = v.answers
		for service := range j.services {
			for _, e := range j.endpoints {
				if ttl, ok := v.answers.serves(service, e); ok {
					j.held[e.index] = timing.Later(j.held[e.index], m.at.Add(ttl))
				}
			}
		}
	}
	j.history = append(j.history, m)
}

// withheld returns, by service, a bit set of the endpoints that v does not serve. It asks the snapshot, because samples
// miss endpoints with a small share.
func (j *simJudge) withheld(v *simVantage) (list []uint32) {
	snap := v.dns.View().Snapshot()
	for _, svc := range j.services {
		at, _ := snap.ServiceIndex(svc.name)
		bits := ^uint32(0)
		snap.Services.At(at).EachServedEndpoint(func(e string, _ uint32) { bits &^= 1 << j.byID[e].index })
		list = append(list, bits)
	}
	return list
}

// sample queries a node for every service, region and family.
func (j *simJudge) sample(v *simVantage) *simAnswers {
	answers := make(simAnswers, len(j.services))
	r := j.chance.now("samples", v.name)
	for i, svc := range j.services {
		for region := range j.regions {
			for family, typ := range simTypes {
				reply := &answers[i][region][family]
				for _, random := range []uint64{0, math.MaxUint64, r.Uint64()} {
					m := j.ask(v, simQuestion{name: svc.name + ".", typ: typ}, simClient(region), random)
					reply.failed = m.Rcode != dns.RcodeSuccess
					if len(m.Answer) == 0 {
						reply.empty = true
						break
					}
					reply.add(simAddresses(m))
					reply.ttl = max(reply.ttl, m.Answer[0].Header().Ttl)
				}
			}
		}
	}

	return &answers
}

// serves reports whether any client gets an endpoint for a service, and a lower bound of its TTL.
func (a *simAnswers) serves(service int, e *simEndpoint) (ttl time.Duration, ok bool) {
	if a == nil {
		return 0, false
	}

	for region := range simMaxRegions {
		for _, reply := range &(*a)[service][region] {
			if reply.endpoints == 1<<e.index { // else the TTL may be another endpoint's
				ttl = max(ttl, time.Duration(reply.ttl)*time.Second)
			}
			ok = ok || reply.has(e)
		}
	}
	return ttl, ok
}

func (j *simJudge) logf(format string, args ...any) {
	j.story = append(j.story, fmt.Sprintf("%8v: ", simNow())+fmt.Sprintf(format, args...))
}

// fault reports the first violation of each kind.
func (j *simJudge) fault(kind, format string, args ...any) {
	if !j.faults[kind] {
		j.faults[kind] = true
		j.t.Errorf("at %v, a fault of kind %s: %s", simNow(), kind, fmt.Sprintf(format, args...))
	}
}

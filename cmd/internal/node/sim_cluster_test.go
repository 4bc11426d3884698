package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/edge"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/stops"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/drills"
	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/incidents"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/breakglass"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/island"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore"
)

const (
	simElection = 2 * time.Second // how long an election takes
	simHandover = 6 * time.Second // how long a leader keeps the lead with a broken link
)

var errSimNetwork = errors.New("the network is cut")

// simVantage is a simulated node or agent. It probes, votes, publishes, answers and reports with the product's code.
type simVantage struct {
	*Node  // an agent uses only its prober and references
	name   string
	region int
	agent  bool
	edge   *simEdge // nil unless it is one

	witness bool

	ctx     context.Context // of its process
	stop    context.CancelFunc
	stopped bool
	lagging bool   // it gets heartbeats, but no entries
	avoided uint32 // a bit for each dead endpoint that it must not serve again

	started time.Time
	steps   []timing.Step
	led     bool               // it has a leader, and does not lag
	applied int                // number of log entries applied
	list    *vantage.CheckList // an agent's assigned checks come from this list
	outage  *vantage.Outage    // and its simulated ones from this

	view     *answer.View // that answers were sampled from
	answers  *simAnswers
	withheld []uint32 // by service, the endpoints that the view does not hand out
}

// simLog stands in for Raft, which TestSimulation covers: a leader needs connections to a majority, and replicates at
// once.
type simLog struct {
	mu     sync.Mutex
	states []*policy.State

	leader  *simVantage // nil if there is none
	vacant  time.Time   // since when there has been no leader
	widest  time.Time   // when the leader last reached as many voters as any other
	resign  context.CancelFunc
	duties  *leader.Duties
	steps   []timing.Step // of the leader
	leading context.Context
}

func (j *simJudge) state() *policy.State {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.states[len(j.states)-1]
}

func (j *simJudge) connected(from, to *simVantage) bool {
	if from.stopped || to.stopped {
		return false
	}
	return from == to || (j.truth.Load().connects(from.region, to.region) && !from.edge.isCutFrom(to) && !to.edge.isCutFrom(from))
}

// commit applies a change to the log.
func (j *simJudge) commit(c change.Change) (policy.Outcome, error) {
	s := j.states[len(j.states)-1]
	c.Clock = time.Now().UnixNano()
	next, out, err := change.Apply(s, s.Index+1, c)
	simCheck(err)
	j.states = append(j.states, next)
	if out.Refused != nil {
		return out, out.Refused
	}
	return out, nil
}

func (j *simJudge) propose(by *simVantage, c change.Change) (policy.Outcome, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if by == nil || by != j.leader || !j.hasMajority(by) {
		return policy.Outcome{}, apierr.Errorf(apierr.Unavailable, "there is no leader")
	}
	out, err := j.commit(c)
	j.replicate()
	return out, err
}

// replicate delivers the log to the nodes that the leader can reach.
func (j *simJudge) replicate() {
	for _, v := range j.servers {
		if v.applied == len(j.states) || v.lagging || j.leader == nil || !j.connected(j.leader, v) {
			continue
		}
		for _, s := range j.states[v.applied:] {
			v.journal.Append(s.Index, []byte{0}, s, 0)
		}
		v.applied = len(j.states)
		v.applyState(j.states[v.applied-1])
	}
}

func (j *simJudge) hasMajority(v *simVantage) bool {
	votes := 0
	for _, other := range j.voters {
		if j.connected(v, other) {
			votes++
		}
	}
	return 2*votes > len(j.voters)
}

// elect replaces a leader that has lost its majority, and tells each node who leads.
func (j *simJudge) elect() {
	j.mu.Lock()
	defer j.mu.Unlock()

	if j.leader != nil && !j.hasMajority(j.leader) {
		j.leader, j.vacant = nil, time.Now()
		j.resign()
	}

	if j.paged && j.leader != nil {
		j.handOver()
	}

	for _, i := range j.rand.Perm(len(j.voters)) {
		if v := j.voters[i]; j.leader == nil && time.Since(j.vacant) >= simElection && !v.lagging && j.hasMajority(v) {
			j.logf("%s leads", v.name)
			j.lead(v)
		}
	}

	j.replicate()
	for _, v := range j.servers {
		var st raftstore.Status
		if j.leader != nil && j.connected(j.leader, v) {
			st.Leader = j.leader.name
		}
		v.led = st.Leader != "" && !v.lagging
		v.leaders.Update(st)
	}
}

// handOver passes the lead to a voter that reaches more voters, once that has lasted for simHandover. j.mu must be held.
func (j *simJudge) handOver() {
	reach := func(v *simVantage) int {
		return len(slices.DeleteFunc(slices.Clone(j.voters), func(other *simVantage) bool { return !j.connected(v, other) }))
	}

	best := slices.MaxFunc(j.voters, func(a, b *simVantage) int { return reach(a) - reach(b) })
	switch {
	case reach(best) == reach(j.leader):
		j.widest = time.Now()
	case time.Since(j.widest) >= simHandover:
		j.logf("%s hands over to %s", j.leader.name, best.name)
		j.resign()
		j.lead(best)
	}
}

// simDrillEnv skips the checks before a drill that need Raft.
type simDrillEnv struct{ *drills.ClusterEnv }

func (env simDrillEnv) CheckCluster(_ context.Context, s *policy.State, r *policy.Drill) []policy.DrillCheck {
	return env.CheckClients(s, r)
}

// lead makes v the leader.
func (j *simJudge) lead(v *simVantage) {
	j.leader = v
	j.leading, j.resign = context.WithCancel(j.ctx)
	term := &leader.Term{
		Actor: v.actor(), State: v.State, Clock: func() int64 { return time.Now().UnixNano() }, Log: v.log,
		Propose: func(_ context.Context, c change.Change) (policy.Outcome, error) { return j.propose(v, c) },
	}
	j.duties = v.newDuties(term)
	j.duties.Promote = func(context.Context) error { return nil } // simLog replaces Raft
	j.duties.RollCookies = func(context.Context) {}               // the nodes have no cluster key
	j.duties.Begin()
	runner := drills.NewRunner(term, simDrillEnv{v.drillEnv})
	runner.Incidents = v.incidents
	j.steps = slices.Concat(j.duties.Steps(), runner.Steps())
	j.steps = append(j.steps, timing.Step{Interval: hostnames.ResolveInterval, Do: func(ctx context.Context) { v.hostnames.CommitResolutions(ctx, term) }})

	if ctx, n := j.leading, v.Node; j.paged {
		j.running.Go(func() { n.notifier.RunDelivery(ctx, n.Changed) })
	}
}

// runSteps runs the steps that are due at a tick. Those with a shorter interval than a tick run once.
func runSteps(ctx context.Context, steps []timing.Step, tick int) {
	for _, s := range steps {
		if tick%max(1, int(s.Interval/simTick)) == 0 {
			s.Do(ctx)
			synctest.Wait() // for the calls that it has started
		}
	}
}

// work does one tick's worth of the periodic tasks of every member.
func (j *simJudge) work(tick int) {
	j.elect()
	synctest.Wait()

	for _, from := range j.vantages {
		r := from.vantage.Prober.Report()
		r.Vantage = from.name
		r.Roles, r.Failures, r.Lookups = true, true, true // for the edges, which get it encoded
		for _, to := range j.voters {
			if !j.connected(from, to) {
				continue
			}

			to.vantage.AddReport(r)
			if from.agent {
				vantage.FollowReply(from.vantage.Prober, to.vantage.TakeSuspicions(from.name))
				if list := to.vantage.Checks(to.State()); to.led && list != from.list && to == j.leader {
					from.list = list
					from.vantage.Prober.SetChecks(list.ChecksOf(from.name))
				}
				if o := to.vantage.Reports.Outage(to.State(), to.vantage.Checks(to.State())); to == j.leader && o != from.outage {
					from.outage = o
					from.vantage.Prober.SimulateOutage(o.ChecksOf(from.name))
				}
			}
		}
		synctest.Wait() // for the probes that the report has started
	}

	if j.leader != nil {
		j.duties.DecideVerdicts(j.leading)
		synctest.Wait()
		runSteps(j.leading, j.steps, tick)
	}

	for _, v := range j.servers {
		if v.edge != nil && !v.stopped {
			v.vantage.AddReport(v.vantage.OwnReport())
		}
		if !v.stopped {
			runSteps(v.ctx, v.steps, tick)
		}
	}
}

// handleCall stands in for the cluster port, without the encoding.
func (j *simJudge) handleCall(ctx context.Context, from *simVantage, addr, name string, in, out any) error {
	to := j.byName[alarms.HostOf(addr)]
	if !j.connected(from, to) {
		return errSimNetwork
	}

	var reply any
	switch name {
	case freshness.Call.Name:
		reply = to.freshness.Exchange(from.name, in.(freshness.Progress))
	case island.Call.Name:
		reply = to.island.Exchange(from.name, in.(island.Message))
	case edge.Call.Name:
		reply = to.checkIns.Serve(from.name, in.(edge.CheckIn))
	case vantage.CallVotes.Name:
		reply = to.votes.Serve(from.name, in.(vantage.VotesRequest))
	case stops.Call.Name:
		reply = to.stops.Contacts(from.name, struct{}{})
	case incidents.CallSegments.Name:
		reply = to.incidents.Segments(from.name, in.(incidents.SegmentsRequest))
	case rpc.CallStatus.Name:
		reply = j.statusOf(to)
	case alerts.CallProblems.Name:
		reply = to.notifier.OpenProblems()
	case window.CallWindows.Name:
		reply = to.windows.LocalWindows(ctx, in.(window.Request))
	case publish.CallConfirm.Name:
		reply = to.confirmer.ConfirmLocal(ctx, in.(rpc.ConfirmRequest).Index)
	case window.CallDepartures.Name:
		reply = to.windows.LocalDepartures()
	case window.CallLeaderPeriods.Name:
		reply = to.windows.LocalLeaderPeriods()
	case hostnames.CallResolve.Name:
		reply = to.resolver.Results(ctx, in.([]dnszone.Name))
	case vantage.CallEvidence.Name:
		reply = vantage.CollectEvidence(to.vantage.Prober, in.(vantage.EvidenceRequest))
	case window.CallOutside.Name, window.CallResidual.Name, window.CallSeries.Name, window.CallSources.Name:
		return nil // the simulation has no answer prober and no access logs
	default:
		j.t.Errorf("the simulation does not know the call %q", name)
		return errSimNetwork
	}

	reflect.ValueOf(out).Elem().Set(reflect.ValueOf(reply))
	return nil
}

// simConnection is an open connection to a reference target.
type simConnection struct{ net.Conn }

func (simConnection) Close() error { return nil }

// addVantage starts a node or an agent.
func (j *simJudge) addVantage(name string, region int, agent bool) {
	v := &simVantage{name: name, region: region, agent: agent, witness: j.witness && !agent && len(j.voters) == len(j.nodes)-1}
	j.vantages = append(j.vantages, v)
	if !agent {
		j.voters = append(j.voters, v)
	}
	j.addMember(v)
}

// addMember records a new member, and starts it.
func (j *simJudge) addMember(v *simVantage) {
	m := policy.Member{
		ID: v.name, Node: v.name, Cluster: v.name + ":7300", Region: fmt.Sprint("r", v.region), Feature: feature.Latest,
		Agent: v.agent, Edge: v.edge != nil, Witness: v.witness, Voter: !v.agent && v.edge == nil,
	}
	if j.paged {
		m.Cluster = fmt.Sprintf("45.33.%d.%d:7300", v.region, 10+len(j.servers)) // beside simClient
	}
	if j.paged && !v.witness {
		m.DNS = []string{alarms.HostOf(m.Cluster) + ":53"}
	}

	_, err := j.commit(change.Change{Actor: "test", Body: change.PutMember{Member: m}})
	simCheck(err)

	j.byName[v.name], j.byName[alarms.HostOf(m.Cluster)] = v, v
	if !v.agent {
		j.servers = append(j.servers, v)
	}
	j.startProcess(v, nil)
}

// startProcess creates and starts a member's components. stored is the state on its disk, or nil.
func (j *simJudge) startProcess(v *simVantage, stored *policy.State) {
	name, log := v.name, slog.New(slog.DiscardHandler)
	cfg := Config{Node: name, DataDir: filepath.Join(j.dir, name), Edge: v.edge != nil, Witness: v.witness, Cluster: Cluster{Grace: units.Duration(j.grace)}}
	n := newNode(cfg, Options{Log: log})
	v.Node, v.started = n, time.Now()
	v.ctx, v.stop = context.WithCancel(j.ctx)
	j.openProber(v)
	if slices.ContainsFunc(j.endpoints, func(e *simEndpoint) bool { return e.external }) {
		n.resolver.Query = j.lookUp
		j.running.Go(func() { _ = n.resolver.Run(v.ctx) })
	}
	if v.agent {
		return
	}

	n.id.Set(name)
	err := n.dir.SetAside(datadir.JournalDir, datadir.AsideSuffix) // simLog writes no real entries
	simCheck(err)
	n.journal, err = datadir.OpenJournal(n.dir, log)
	simCheck(err)
	n.journal.Initial = stored

	unlimited := dnsserver.RateLimit{ResponsesPerSecond: new(0), BytesPerSecond: new(0)}
	n.dns, err = dnsserver.New(dnsserver.Config{Listen: []string{"127.0.0.1:5300"}, RateLimit: unlimited}, &dnsserver.Sockets{}, log, nil)
	simCheck(err)
	n.publisher, n.started = publish.New(name, n.dns, n.events, log), time.Now()
	n.recorder = &window.Recorder{Tracker: window.NewTracker(time.Now), Prober: window.NewAnswerProber(name, n.State, n.clock)}
	if v.edge != nil {
		n.recorder.Tracker = v.edge.recorder.Tracker // stands in for the file of TTL windows
	}
	n.publisher.OnSwap(func(l publish.Swap) { n.recorder.Tracker.Record(l) })
	n.notifier = j.newNotifier(v)
	n.breakGlass = &breakglass.Controller{Now: time.Now}
	n.connectCluster()
	n.connectReporting()
	if j.edgeCount > 0 {
		j.connectEdges(v)
	}
	v.steps = append(n.steps(), n.incidents.Steps()...)
	n.confirmer.CatchingUp = func() bool { return false } // simLog replaces Raft
	n.peers.Exchange = func(ctx context.Context, addr, name string, in, out any) error {
		return j.handleCall(ctx, v, addr, name, in, out)
	}
	j.running.Go(func() { _ = n.journal.Run(v.ctx) })
	j.running.Go(func() { _ = n.publisher.Run(v.ctx) })
	if j.paged {
		j.startAlerting(v)
	}
}

// openProber starts a vantage's prober and reference checks against the simulated world.
func (j *simJudge) openProber(v *simVantage) {
	random := func(purpose string) func() float64 {
		return func() float64 { return j.chance.now(purpose, v.name).Float64() }
	}

	cfg := probes.ReferencesConfig{
		Rand: random("references"), Answers: func() (int, int) { return v.vantage.Prober.ReplyCounts() },
		Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
			to := v.region // reference targets can be reached from any region that exists
			if n, ok := strings.CutPrefix(address, "ns"); ok {
				to = j.nodes[n[0]-'1']
			}
			if !j.truth.Load().connects(v.region, to) {
				<-ctx.Done()
				return nil, errSimNetwork
			}
			return simConnection{}, nil
		},
	}

	if j.references {
		cfg.Targets = []string{"tcp://outside:443"}
	}
	if !v.agent {
		cfg.Standbys = func(ctx context.Context) bool { return v.vantage.Prober.AnyReplies(ctx, health.Standbys(v.State())) }
	}

	probe := j.probe(v)
	if v.edge != nil {
		cfg, probe = probes.ReferencesConfig{}, j.edgeProbe(v)
	}
	probe = j.withLatency(v, probe)

	var err error
	v.vantage.References, err = probes.NewReferences(cfg)
	simCheck(err)

	if v.agent {
		var nodes []policy.Member
		for i := range j.nodes {
			nodes = append(nodes, policy.Member{Cluster: fmt.Sprintf("ns%d:7300", i+1)})
		}
		v.vantage.References.SetPeers("", nodes)
	}

	own := v.vantage
	v.vantage.Prober, err = probes.New(probes.Config{
		Vantage: v.name, Boot: 1 + j.rand.Uint64N(1<<32), Rand: random("probes"), Abstaining: v.vantage.References.Abstaining, Unanswered: v.vantage.References.TryStandbys,
		Guard:    probes.Guard{Allow: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24"), netip.MustParsePrefix("2001:db8::/32")}},
		Kinds:    map[string]probes.Kind{"tcp": probe, "redis": probe},
		OnSample: func(check string, s policy.Sample, _, _ policy.Opinion) { own.Edge.Record(check, s) },
	})
	simCheck(err)
	j.running.Go(func() { _ = v.vantage.Prober.Run(v.ctx) })
	j.running.Go(func() { _ = v.vantage.References.Run(v.ctx) })
	synctest.Wait()
}

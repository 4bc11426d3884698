package vantage

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/host/resolver"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/probes"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Vantage is a node's part in health checking. It decides which checks the node probes, and holds the reports of all
// vantages. The exported fields must be set before use.
type Vantage struct {
	State      func() *policy.State
	ID         func() string // returns this node's member ID
	Removed    func() bool   // reports whether the node was removed from the cluster
	Outdated   func() bool   // reports whether State stays at an older configuration than the cluster's; may be nil
	Postponed  func() bool   // reports whether the node must do without its check list for now; may be nil
	CutOff     func() bool   // reports whether the node, an edge, must probe by itself; nil on other nodes
	Reports    *ReportTable
	Prober     *probes.Prober
	References *probes.References
	Edge       EdgeProbes

	cache      CheckCache
	newest     CheckCache // for the cluster's configuration, while State is outdated
	steered    steeredCache
	workload   workload
	simulated  workload // in a drill's outage
	probesMu   sync.Mutex
	suspicions suspicionRelay
	triggers   recheckTriggers
	frozen     frozenVerdicts
	dissent    dissentTracker
}

// Checks returns the check list of s, which is cached.
func (v *Vantage) Checks(s *policy.State) *CheckList {
	if v.Outdated != nil && v.Outdated() && s.ConfigRevision > v.State().ConfigRevision {
		return v.checksFrom(&v.newest, s)
	}
	return v.servedChecks(s)
}

// servedChecks is like Checks, for a result of State.
func (v *Vantage) servedChecks(s *policy.State) *CheckList { return v.checksFrom(&v.cache, s) }

// checksFrom returns the check list of s from a cache, or an empty list while the checks are postponed.
func (v *Vantage) checksFrom(cache *CheckCache, s *policy.State) *CheckList {
	if v.Postponed != nil && v.Postponed() {
		return &CheckList{Postponed: true, Vantages: health.Vantages(s)}
	}
	return cache.Get(s)
}

// ErrPostponed is the error for a request that needs the checks while they are postponed.
var ErrPostponed = apierr.Errorf(apierr.Unavailable, "this node has not loaded its health checks, because it keeps crashing; use another node, or see meridian cluster status")

// UpdateProbes gives the prober the checks that follow from the current state and from which vantages are missing.
func (v *Vantage) UpdateProbes() {
	v.probesMu.Lock() // so that an older state cannot overtake a newer one
	defer v.probesMu.Unlock()
	if v.Removed() {
		v.Prober.SetChecks(nil)
		v.updateOutage(nil, nil)
		return
	}

	s := v.State()
	if v.CutOff != nil {
		var list *CheckList
		if v.CutOff() {
			list = v.servedChecks(s)
		}
		v.Edge.update(s, list, v.Prober.SetChecks)
		return
	}

	list, present := v.servedChecks(s), v.Reports.present(s)
	v.workload.update(list, v.ID(), present, v.Prober.SetChecks)
	v.updateOutage(v.Reports.Outage(s, list), present)
}

// Standbys returns the unmonitored endpoints that the node may try in order to test its own network.
func (v *Vantage) Standbys() []policy.Check { return v.workload.standbysFor(v.State()) }

// OwnReport returns this node's current opinions.
func (v *Vantage) OwnReport() policy.Report {
	r := v.Prober.Report()
	r.Vantage = v.ID()
	r.Roles, r.Failures, r.Lookups = true, true, true
	if v.CutOff != nil {
		v.Edge.withhold(r.Opinions)
	}
	return r
}

// OwnOpinions returns the checks of s, and this node's opinion of each. It returns none while the node does not vote.
func (v *Vantage) OwnOpinions(s *policy.State) ([]policy.Check, []policy.Opinion) {
	list := v.Checks(s)
	for _, r := range v.Reports.Opinions(s, list) {
		if r.Vantage == v.ID() && !r.Abstaining && r.Age <= health.DefaultFreshFor {
			return list.Checks, r.Opinions
		}
	}
	return nil, nil
}

// AddReport records a report, which may be this node's own, and has the other vantages confirm the new failures in it.
func (v *Vantage) AddReport(r policy.Report) {
	keys := v.Reports.Add(r)
	if len(keys) == 0 {
		return
	}

	v.triggers.add(keys)

	s := v.State()
	list := v.servedChecks(s)
	outage := v.Reports.Outage(s, list)
	keys = slices.DeleteFunc(keys, func(key uint64) bool {
		return !list.confirms(key) && (outage == nil || !outage.list.confirms(key))
	})
	if r.Vantage != v.ID() {
		v.Prober.Suspect(keys)
	}
	v.suspicions.add(r.Vantage, keys)
}

// HandleReport serves a report from another member. The reply to an agent holds the other vantages' suspicions.
func (v *Vantage) HandleReport(_ context.Context, from string, body peer.Raw) (peer.Raw, error) {
	var r policy.Report
	if err := r.UnmarshalBinary(body); err != nil {
		return nil, err
	}
	return v.accept(from, r)
}

// accept records a report, which must be the sender's own, and returns the reply.
func (v *Vantage) accept(from string, r policy.Report) ([]byte, error) {
	if r.Vantage != from {
		return nil, apierr.Errorf(apierr.Invalid, "node %[2]s sent a health report in the name of %[1]s, but a node may send only its own probe results", r.Vantage, from)
	}

	v.AddReport(r)
	if m, _ := v.State().Members.Get(from); !m.Agent {
		return nil, nil
	}
	return v.TakeSuspicions(from), nil
}

// probeBatch is small, because probes that start together add to one another's latency.
const probeBatch = 5

// NewProber creates the prober and the reference-target checker of a node or agent. standbys and onSample
// may be nil.
func NewProber(cfg nodeconfig.Config, crashes *crashloop.Guard, secret func(name string) (string, error), steered func() *policy.SteeredNames, standbys func() []policy.Check, onSample func(check string, s policy.Sample, before, after policy.Opinion), log *slog.Logger, registry *prometheus.Registry) (prober *probes.Prober, references *probes.References, err error) {
	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_crash_loop", Help: "1 while probes and incoming transfers are paused because the process kept crashing soon after it started.",
	}, func() float64 {
		if crashes.Paused() {
			return 1
		}
		return 0
	}))

	if standbys == nil {
		standbys = func() []policy.Check { return nil }
	}

	ownNetwork := probes.ReferencesConfig{
		Targets: cfg.Probing.Reference, Log: log, Answers: func() (int, int) { return prober.ReplyCounts() },
		Standbys: func(ctx context.Context) bool { return prober.AnyReplies(ctx, standbys()) },
		Distant:  func(ctx context.Context) bool { return prober.AnyDistantReplies(ctx, cfg.Region, standbys()) },
	}
	if cfg.Edge { // EdgeProbes tests its network
		ownNetwork = probes.ReferencesConfig{}
	}

	references, err = probes.NewReferences(ownNetwork)
	if err != nil {
		return nil, nil, err
	}

	names := resolver.New(cfg.Probing.Resolvers)
	prober, err = probes.New(probes.Config{
		Vantage: cfg.Node, Guard: probes.Guard{Allow: cfg.Probing.Allow, Own: nodeconfig.OwnPorts(cfg)}, Exec: cfg.Probing.Exec, Secret: secret, Steered: steered, OnSample: onSample, Paused: crashes.Err,
		Abstaining: references.Abstaining, Unanswered: references.TryStandbys, ExtraRate: cfg.Probing.Budget, Batch: probeBatch,
		Lookups: func() probes.Lookups { return names.NewSession() }, SilentResolvers: names.Silent, Log: log, Registry: registry,
		Address: ownAddress(cfg),
	})
	return prober, references, err
}

// ownAddress returns the IP address of a member's cluster port, or the zero address if its configuration has none.
func ownAddress(cfg nodeconfig.Config) netip.Addr {
	own, err := netip.ParseAddrPort(cfg.Cluster.Listen)
	if err != nil || own.Addr().IsUnspecified() {
		own, _ = netip.ParseAddrPort(cfg.Cluster.Advertise)
	}
	return own.Addr()
}

// AddUnprobedWarning warns if a check has no verdict and this node is not allowed or not able to probe it.
func AddUnprobedWarning(a *policy.Alarms, s *policy.State, list *CheckList, opinions []policy.Opinion) {
	for i := range opinions {
		if opinions[i].Cause != monitor.CauseNotSent {
			continue
		}

		at, ok := list.byKey[opinions[i].Key]
		if !ok || list.Checks[at].Address.IsValid() {
			continue
		}
		if v, _ := s.Verdicts.Get(list.Checks[at].ID); v.Status == policy.Unknown {
			endpoint := policy.EndpointPath(list.Checks[at].Endpoint)
			alarm.CannotProbe.Raise(a, "cannot probe %s, so its health is unknown; to see why, run: meridian get health %s", endpoint, endpoint)
			return // one example is enough
		}
	}
}

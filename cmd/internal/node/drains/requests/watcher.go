// Package requests follows what access logs say about the latest requests of each endpoint, and which logs and sidecars
// are reporting. Each reports to any one voter, so every node collects the voters' summaries, and has policy/views/assess judge
// the totals. That needs no leader. Only the names of new sidecars, and their loads, go into the Raft log. Start reading
// at watcher.go.
package requests

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call asks a node for the summaries of its logs and sidecars. [Watcher.Local] serves it.
var Call = peer.Call[struct{}, reply]{Name: "requests"}

const (
	// Interval is the time between calls of [Watcher.Poll].
	Interval = time.Second

	callTimeout = 2 * time.Second
	keepReplies = 15 * time.Second // so that a lost call changes nothing

	// After a poll the watcher rests for each log, sidecar and endpoint, up to maxRest. That bounds the traffic between
	// nodes, and the work for addresses that thousands of endpoints share. An edge always rests for maxRest.
	restPerLog      = 2 * time.Millisecond
	restPerEndpoint = 100 * time.Microsecond
	maxRest         = 10 * time.Second
)

// A reply is what one node tells the others.
type reply struct {
	Logs    []summary        `json:"logs,omitempty"`
	Failing map[string]int64 `json:"failing,omitempty"` // since when, by endpoint; a node that restarts continues these

	Sidecars map[string]checkIn `json:"sidecars,omitempty"` // by server
}

// A Watcher keeps the cluster's view of the access logs and sidecars.
type Watcher struct {
	Clock  timing.ClusterClock                      // must be set before the first poll
	Commit func(context.Context, change.Body) error // must be set before the first check-in

	peers    *rpc.Client
	snapshot func() *snapshot.Snapshot
	emit     func(notification.Event)

	counter  counter
	checkIns checkIns
	logs     atomic.Pointer[assess.Logs]

	// These belong to Poll.
	replies   map[string]rpc.Reply[reply] // by member ID
	sightings map[string]sighting         // by the ID of the source
	restUntil time.Time

	mu       sync.Mutex
	poolsSum uint64
	byName   map[string][]string // the result of State.EndpointsByName for those pools
}

// New returns a watcher. served returns the served snapshot, or nil.
func New(peers *rpc.Client, served func() *snapshot.Snapshot, emit func(notification.Event)) *Watcher {
	w := &Watcher{peers: peers, snapshot: served, emit: emit, replies: map[string]rpc.Reply[reply]{}}
	w.counter.logs = map[logKey]*logCounts{}
	w.checkIns.byServer = map[string]checkIn{}
	w.checkIns.loads = map[string]float64{}
	w.logs.Store(&assess.Logs{})
	return w
}

// Logs returns the result of the last poll. The caller must not modify it.
func (w *Watcher) Logs() assess.Logs { return *w.logs.Load() }

// Observe counts the observations that name an endpoint of s. It skips those without a status from the network of a
// member, because that is how a log sends requests that may be probes.
func (w *Watcher) Observe(s *policy.State, batch []policy.Observation) {
	probers := map[netip.Prefix]bool{}
	for _, m := range s.Members.Refs {
		if at, err := netip.ParseAddrPort(m.Cluster); err == nil {
			probers[policy.ClientPrefix(netip.PrefixFrom(at.Addr(), at.Addr().BitLen()))] = true
		}
	}

	byName, now := w.endpointsByName(s), time.Now()
	for i := range batch {
		if o := &batch[i]; byName[o.Endpoint] != nil && (o.HasStatus || !probers[o.Client]) {
			w.counter.add(o, now)
		}
	}
}

// endpointsByName is like s.EndpointsByName, but remembers the result.
func (w *Watcher) endpointsByName(s *policy.State) map[string][]string {
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.byName == nil || w.poolsSum != s.Pools.Sum() {
		w.byName, w.poolsSum = s.EndpointsByName(), s.Pools.Sum()
	}
	return w.byName
}

// Local answers another node's poll.
func (w *Watcher) Local(string, struct{}) reply {
	logs := w.Logs()
	r := reply{Logs: w.counter.summaries(time.Now()), Failing: map[string]int64{}, Sidecars: w.checkIns.current(time.Now())}
	for _, id := range logs.Failing {
		r.Failing[id] = logs.Endpoints[id].FailingSince
	}
	return r
}

// Poll collects the summaries of all nodes, and judges them. It calls nobody in a cluster without logs and sidecars.
func (w *Watcher) Poll(ctx context.Context) {
	snap := w.snapshot()
	if snap == nil || time.Now().Before(w.restUntil) {
		return
	}

	own := w.Local("", struct{}{})
	if len(own.Logs) == 0 && !expectsReports(snap.State) {
		w.sightings = nil
		w.publish(&assess.Logs{}, snap.State.Index)
		return
	}

	others := find.Voters(snap.State, w.peers.Self())
	local := func(context.Context) (reply, error) { return reply{}, nil }
	for _, r := range rpc.Broadcast(ctx, w.peers, others, callTimeout, Call, struct{}{}, local) {
		if r.Err == nil {
			w.replies[r.ID] = r
		}
	}
	maps.DeleteFunc(w.replies, func(_ string, r rpc.Reply[reply]) bool { return time.Since(r.ReceivedAt) > keepReplies })

	all := own.Logs
	for _, r := range w.replies {
		for _, one := range r.Value.Logs {
			one.TrafficAge += time.Since(r.SentAt)
			all = append(all, one)
		}
		addCheckIns(own.Sidecars, r.Value.Sidecars, time.Since(r.SentAt))
	}

	logs := w.merge(snap.State, all)
	logs.Reporters = w.findReporters(snap.State, logs, own.Sidecars, time.Now())
	logs.Missing = w.missing(others)
	markSilent(logs)
	w.judge(snap, logs)
	w.publish(logs, snap.State.Index)

	rest := time.Duration(len(all)+len(own.Sidecars))*restPerLog + time.Duration(len(logs.Endpoints))*restPerEndpoint
	if self, _ := snap.State.Members.Get(w.peers.Self()); self.Edge {
		rest = maxRest
	}
	w.restUntil = time.Now().Add(min(rest, maxRest))
}

// missing returns the sorted names of those of the nodes from which there is no recent reply.
func (w *Watcher) missing(nodes []policy.Member) (names []string) {
	for _, m := range nodes {
		if _, ok := w.replies[m.ID]; !ok {
			names = append(names, m.Node)
		}
	}

	slices.Sort(names)
	return names
}

// publish stores the result of a poll, and emits an event if other endpoints fail than before, or a reporter has changed.
func (w *Watcher) publish(logs *assess.Logs, index uint64) {
	switch before := w.logs.Swap(logs); {
	case !slices.Equal(before.Failing, logs.Failing):
		text := fmt.Sprintf("the number of endpoints that fail most of their logged requests is now %d", len(logs.Failing))
		w.emit(notification.Event{Type: "requests", Index: index, Text: text})
	case !sameReporters(before.Reporters, logs.Reporters):
		text := fmt.Sprintf("of %d sidecars and access logs, the number that are silent or failing is now %d", len(logs.Reporters), len(logs.Lapses()))
		w.emit(notification.Event{Type: "requests", Index: index, Text: text})
	}
}

// expectsReports reports whether the cluster remembers any log or sidecar.
func expectsReports(s *policy.State) bool {
	for _, source := range s.Sources.Refs {
		if !source.Load {
			return true
		}
	}
	return false
}

// merge adds up summaries by source and by endpoint.
func (w *Watcher) merge(s *policy.State, all []summary) *assess.Logs {
	logs := &assess.Logs{Sources: map[string]assess.Requests{}, Endpoints: make(map[string]assess.Logged, len(w.Logs().Endpoints))}
	byName := w.endpointsByName(s)
	for _, one := range all {
		source := feed.Source{Target: one.Endpoint, Log: one.Source}.ID()
		total := logs.Sources[source]
		total.Add(one.Requests)
		logs.Sources[source] = total

		endpoints := usedBy(s, one.Service, byName[one.Endpoint])
		for _, id := range endpoints {
			l := logs.Endpoints[id]
			l.Add(one.Requests)
			logs.Endpoints[id] = l
		}

		if one.Traffic > 0 {
			logs.Traffic = append(logs.Traffic, assess.Traffic{Endpoints: endpoints, Rate: one.Traffic, From: time.Now().Add(-one.TrafficAge)})
		}
	}
	return logs
}

// markSilent marks the endpoints of the remembered logs that have no summary.
func markSilent(logs *assess.Logs) {
	for _, r := range logs.Reporters {
		if r.Sidecar || r.Current {
			continue
		}

		for _, id := range r.Endpoints {
			l := logs.Endpoints[id]
			l.Silent = true
			logs.Endpoints[id] = l
		}
	}
}

// usedBy returns those of the endpoints with one address that a service uses, or all if the service is not known.
func usedBy(s *policy.State, service string, endpoints []string) (used []string) {
	svc := s.Services.Ref(service)
	if svc == nil || len(endpoints) == 1 {
		return endpoints
	}

	pools := slices.Collect(s.PoolsOf(&svc.Spec))
	for _, id := range endpoints {
		if slices.ContainsFunc(pools, func(pool string) bool { return strings.HasPrefix(id, policy.EndpointID(pool, "")) }) {
			used = append(used, id)
		}
	}
	return used
}

// judge finds the endpoints in logs that fail most of their requests. It continues from the earliest such result on any
// node, so that all nodes agree.
func (w *Watcher) judge(snap *snapshot.Snapshot, logs *assess.Logs) {
	a, before := assess.Of(snap, w.Clock.Now(snap.State)), w.Logs()
	for id, l := range logs.Endpoints {
		previous := before.Endpoints[id]
		for _, r := range w.replies {
			if since := r.Value.Failing[id]; since != 0 && (previous.FailingSince == 0 || since < previous.FailingSince) {
				previous.FailingSince = since
			}
		}

		a.JudgeRequests(id, &l, previous)
		logs.Endpoints[id] = l
		if l.FailingSince != 0 {
			logs.Failing = append(logs.Failing, id)
		}
	}
	slices.Sort(logs.Failing)
}

package delegation

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call asks a node to look up entry points. [Watcher.HandleLookup] serves it.
var Call = peer.Call[lookupRequest, results]{Name: "entry-points"}

const (
	recheckTimeout = 3 * time.Second // for the lookups that a drill or a drain waits for
	replyMargin    = time.Second     // for the round trip to another node
	commitTimeout  = 2 * time.Second

	// A node spends its time on lookups as if a host took hostCost, and a zone, which needs many queries, zoneCost. It may
	// be up to maxBurst ahead.
	hostCost = 100 * time.Millisecond
	zoneCost = 500 * time.Millisecond
	maxBurst = 20 * time.Second
)

// A Watcher finds out from all nodes where the entry points of services lead, and records that in the state.
type Watcher struct {
	Checker *Checker
	Peers   *rpc.Client
	Commit  func(context.Context, change.Body) error
	Log     *slog.Logger

	mu        sync.Mutex
	busyUntil time.Time // when the lookups so far are paid for
}

// lookupRequest asks a node to look up some entry points.
type lookupRequest struct {
	Keys    []string      `json:"keys"`
	Timeout time.Duration `json:"timeout"`
}

// results holds where entry points lead, by key. It leaves out those for which that is unknown.
type results = map[string]policy.EntryPoint

// Recheck looks up the entry points of the services at some targets now. It returns s with the results, even if they
// cannot be committed, and how many of the entry points that have ever led here were and were not decided.
func (w *Watcher) Recheck(ctx context.Context, s *policy.State, targets []policy.Target) (next *policy.State, decided, undecided int) {
	if s.Feature < feature.Bypasses {
		return s, 0, 0
	}

	var known, others []string
	affected := assess.UsesAny(s, targets)
	for _, key := range entryKeys(s, affected) {
		if p, ok := s.EntryPoints.Get(key); !ok {
			others = append(others, key)
		} else if p.Service == "" || affected(p.Service) {
			known = append(known, key)
		}
	}

	found := w.survey(ctx, s, affordable(slices.Concat(known, others), maxBurst/2), recheckTimeout)
	next = s.Clone()
	for key, p := range found {
		next.EntryPoints.Set(key, p)
	}

	for _, key := range known {
		if _, ok := found[key]; !ok {
			undecided++
		}
	}
	return next, len(found), undecided
}

// survey has all nodes look up some entry points, commits what has changed, and returns what was decided. Hosts do not
// wait for zones, which are slow while a nameserver is down.
func (w *Watcher) survey(ctx context.Context, s *policy.State, keys []string, timeout time.Duration) results {
	zones := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !isZone(key) })
	ofZones := make(chan results, 1)
	go func() { ofZones <- w.poll(ctx, s, lookupRequest{zones, timeout}) }()

	found := w.poll(ctx, s, lookupRequest{slices.DeleteFunc(slices.Clone(keys), isZone), timeout})
	maps.Copy(found, <-ofZones)
	return found
}

// poll is like survey for one request.
func (w *Watcher) poll(ctx context.Context, s *policy.State, req lookupRequest) results {
	found, changed := results{}, results{}
	if len(req.Keys) == 0 {
		return found
	}

	local := func(ctx context.Context) (results, error) { return w.lookUp(ctx, req), nil }
	lookers := slices.DeleteFunc(find.Voters(s, ""), func(m policy.Member) bool { return m.Witness })
	replies := rpc.Broadcast(ctx, w.Peers, lookers, req.Timeout+replyMargin, Call, req, local)
	for _, key := range req.Keys {
		var votes []policy.EntryPoint
		for _, r := range replies {
			if p, ok := r.Value[key]; ok {
				votes = append(votes, p)
			}
		}

		was := s.EntryPoints.Ref(key)
		p, ok := decide(was, votes, len(replies))
		if !ok {
			continue
		}

		found[key] = p
		if was == nil || was.Elsewhere != p.Elsewhere || was.Service != p.Service || !slices.Equal(was.Nameservers, p.Nameservers) {
			changed[key] = p
		}
	}

	if len(changed) > 0 {
		w.commit(ctx, change.RecordEntryPoints{Found: changed})
	}
	return found
}

// decide returns an entry point after the votes of some of the nodes, or false if they decide nothing. was is nil if it
// has never led here. It takes two nodes, or the only one, to raise or to end a warning.
func decide(was *policy.EntryPoint, votes []policy.EntryPoint, nodes int) (p policy.EntryPoint, ok bool) {
	var here, elsewhere []policy.EntryPoint
	for _, v := range votes {
		if v.Elsewhere == "" {
			here = append(here, v)
		} else {
			elsewhere = append(elsewhere, v)
		}
	}

	quorum := min(max(nodes, 1), 2)
	switch {
	case len(elsewhere) >= quorum && was == nil:
		return p, false
	case len(elsewhere) >= quorum:
		p = *was
		p.Elsewhere = elsewhere[0].Elsewhere
		return p, true
	case len(here) >= quorum, len(here) > len(elsewhere) && (was == nil || was.Elsewhere == ""):
		return here[0], true
	}
	return p, false
}

// commit proposes a change, and reports whether it was applied. The next lookup repeats one that was not.
func (w *Watcher) commit(ctx context.Context, b change.RecordEntryPoints) bool {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()

	err := w.Commit(ctx, b)
	if err != nil {
		w.Log.Debug("could not record where hosts and zones lead", "error", err)
	}
	return err == nil
}

// HandleLookup looks up entry points for another node.
func (w *Watcher) HandleLookup(ctx context.Context, _ string, req lookupRequest) (results, error) {
	return w.lookUp(ctx, req), nil
}

// lookUp returns where this node finds some entry points to lead. A node that serves DNS only on loopback, as in the demo,
// is not where public names lead, and so does not ask the system's resolvers.
func (w *Watcher) lookUp(ctx context.Context, req lookupRequest) results {
	reachable := func(addr string) bool { return !dnsclient.IsLoopback(addr) }
	if len(w.Checker.Resolvers) == 0 && !slices.ContainsFunc(w.Checker.Listen, reachable) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, min(req.Timeout, checkTimeout))
	defer cancel()

	s := w.Checker.State()
	check := w.Checker.newCheck(s)
	check.unattended = true

	points := make([]*policy.EntryPoint, len(req.Keys))
	var all sync.WaitGroup
	for i, key := range req.Keys {
		if w.awaitTurn(ctx, costOf(key)) {
			all.Go(func() { points[i] = check.lookUp(ctx, s, key) })
		}
	}
	all.Wait()

	found := results{}
	for i, p := range points {
		if p != nil {
			found[req.Keys[i]] = *p
		}
	}
	return found
}

// awaitTurn waits until the limit on the rate allows a lookup, and reports whether it does before the deadline of ctx.
func (w *Watcher) awaitTurn(ctx context.Context, cost time.Duration) bool {
	deadline, _ := ctx.Deadline()

	w.mu.Lock()
	paid := timing.Later(w.busyUntil, time.Now()).Add(cost)
	turn := paid.Add(-maxBurst)
	inTime := turn.Before(deadline) && ctx.Err() == nil
	if inTime {
		w.busyUntil = paid
	}
	w.mu.Unlock()

	return inTime && timing.Sleep(ctx, time.Until(turn))
}

func isZone(key string) bool { return strings.HasPrefix(key, policy.ZoneEntry) }

func costOf(key string) time.Duration {
	if isZone(key) {
		return zoneCost
	}
	return hostCost
}

// affordable returns the first hosts and the first zones among some keys, as many of each as a budget pays for.
func affordable(keys []string, budget time.Duration) (list []string) {
	spent := map[bool]time.Duration{}
	for _, key := range keys {
		spent[isZone(key)] += costOf(key)
		if spent[isZone(key)] <= budget {
			list = append(list, key)
		}
	}
	return list
}

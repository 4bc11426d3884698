package alerts

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/notify"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/alarms"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	problemInterval = 5 * time.Second // between looks for alarms, overloads and expiring certificates
	problemTick     = time.Second     // between checks whether to look sooner
	copyTimeout     = 3 * time.Second // for the leader to list its problems
)

// pollProblems calls watchProblems regularly, and also when an overload or the loss of a member begins or ends, or a
// notice is due.
func (w *Watcher) pollProblems(ctx context.Context) {
	var known, overloaded []string
	var assessed policy.Position
	ticks := 0
	_ = timing.Every(ctx, problemTick, func() {
		if snap := w.Publisher.Snapshot(); snap != nil && snap.Position != assessed && snap.State.Receivers.Len() > 0 {
			assessed = snap.Position
			overloaded = assess.Of(snap, 0).OverloadedTargets()
		}

		ticks++
		changed := w.lossesDiffer() || !slices.Equal(overloaded, known)
		if ticks >= int(problemInterval/problemTick) || changed || w.Notifier.ProblemDue(time.Now()) {
			ticks, known = 0, overloaded
			w.watchProblems(ctx)
		}
	})
}

// watchProblems passes the cluster's problems to the notifier if this node leads, and otherwise copies the leader's.
func (w *Watcher) watchProblems(ctx context.Context) {
	w.Publisher.Yield(ctx)
	leader, self, err := w.leader()
	snap := w.Publisher.Snapshot()
	if err != nil || snap == nil || w.State().Receivers.Len() == 0 {
		return
	}

	if !self {
		ctx, cancel := context.WithTimeout(ctx, copyTimeout)
		defer cancel()

		if open, err := w.Peers.Ask(ctx, leader.Cluster, CallProblems, struct{}{}); err == nil {
			w.Notifier.AdoptProblems(open, time.Now())
		}
		return
	}

	c := w.Cluster(ctx)
	alarms.AddMissingMembers(c, c.Leader, &c.Alarms)
	a := assess.WithLogs(snap, w.Clock.Now(snap.State), w.Logs())
	p := notify.Problems{Alarms: c.Coded, Findings: a.Detected(), Unreported: a.Unheard()}
	for _, open := range w.Notifier.OpenProblems() {
		p.Silent = append(p.Silent, a.Unobserved(open.Witnesses)...)
		if pool, ok := strings.CutPrefix(open.Key, assess.NoStandby.Kind().NoticeKey+"/pool/"); ok && a.LacksStandby(pool) {
			p.NoStandby = append(p.NoStandby, open.Key)
		}
	}

	if !w.ProberStalled() {
		c.Expiring = append(w.Certificates(), c.Expiring...)
	}
	p.Certificates = assess.Expiring(c.Expiring, time.Now())

	fresh := w.Vantage.FreshMembers()
	p.Lost, p.Spare = w.lostMembers(), *c.Spare
	for _, open := range w.Notifier.OpenProblems() { // this process may have started after the loss
		if node, ok := strings.CutPrefix(open.Key, "member/"); ok && p.Lost[node] > 0 {
			p.Lost[node] = max(p.Lost[node], time.Since(open.At)+alarms.MemberLostAfter)
		}
	}

	for _, m := range c.Members {
		if m.ID != w.Peers.Self() && !fresh(m.ID) {
			p.Unheard = append(p.Unheard, m.Node)
		}
		if !m.Reachable {
			p.Silent = append(p.Silent, m.Node)
		}
	}
	w.Notifier.ObserveProblems(p, time.Now())
}

// lostMembers returns, by name, how long each lost vantage has been silent. One that this process has never heard counts
// from when it was first expected. Just after a gap it returns none: if this node was cut off, the others only seem silent.
func (w *Watcher) lostMembers() map[string]time.Duration {
	lost := map[string]time.Duration{}
	s := w.State()
	for id, m := range s.Members.Refs {
		if next, ok := strings.CutPrefix(m.Node, change.ReplacedLabelPrefix); ok && s.Members.Has(next) {
			continue // it has rejoined, and counts under its new ID
		}

		silent := w.Vantage.Reports.Silence(id)
		if id != w.Peers.Self() && !m.Edge && silent > alarms.MemberLostAfter && w.Leaders.LedFor() >= rpc.SilentAfter {
			lost[m.Node] = silent
		}
	}
	return lost
}

// lossesDiffer reports whether the lost members are other than those of the notifier's open problems.
func (w *Watcher) lossesDiffer() bool {
	var open []string
	for _, p := range w.Notifier.OpenProblems() {
		if node, ok := strings.CutPrefix(p.Key, "member/"); ok {
			open = append(open, node)
		}
	}
	return !slices.Equal(open, slices.Sorted(maps.Keys(w.lostMembers())))
}

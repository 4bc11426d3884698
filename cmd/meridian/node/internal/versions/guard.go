package versions

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/alarm"
	"github.com/meridian-gtm/meridian/policy/feature"
)

const (
	askAgainAfter = 2 * time.Second  // so that an upgraded member is soon let in
	forgetAfter   = 15 * time.Second // if the member no longer replies
)

// A Guard shuts out the members that run a version that is too old. It asks a member only when that makes contact, so
// those that are off cost nothing. Its fields must be set before use.
type Guard struct {
	ID         func() string // returns this node's member ID
	State      func() *policy.State
	Ask        func(context.Context, policy.Member) (Running, error)
	Disconnect func(id string) // closes the open connections to a member
	Log        *slog.Logger

	mu      sync.Mutex
	replies map[string]reply // by member ID
}

// A reply is what a member last said of itself.
type reply struct {
	Running
	at time.Time
}

// shutsOut reports whether the reply is recent, and names a version that is too old.
func (r reply) shutsOut() bool { return r.isTooOld() && time.Since(r.at) < forgetAfter }

// Screen returns an error if the member with an ID is too old. It implements [peer.Config.Screen].
func (g *Guard) Screen(ctx context.Context, id string) error {
	record := g.State().Members.Ref(id)
	if record == nil || (record.Feature >= feature.Previous && !g.lastReply(id).shutsOut()) {
		return nil
	}
	return g.Check(ctx, *record)
}

// Check is like Screen, but asks whatever the member's record says. A member that cannot be asked passes, because one
// that was upgraded together with this node must not be lost to a link that works in one direction.
func (g *Guard) Check(ctx context.Context, m policy.Member) error {
	if m.ID == g.ID() {
		return nil
	}

	if time.Since(g.lastReply(m.ID).at) >= askAgainAfter {
		// A caller that is in a hurry must not let an old member in.
		if running, err := g.Ask(context.WithoutCancel(ctx), m); err == nil {
			running.Node, running.Voter = m.Node, m.Voter
			g.record(m.ID, running)
		}
	}

	if last := g.lastReply(m.ID); last.shutsOut() {
		return fmt.Errorf("%s is rejected, because %w; restart it on the cluster's version", describe([]Running{last.Running}), ErrTooOld)
	}
	return nil
}

func (g *Guard) lastReply(id string) reply {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.replies[id]
}

// record keeps a member's reply, and disconnects the member if that shuts it out.
func (g *Guard) record(id string, running Running) {
	g.mu.Lock()
	if g.replies == nil {
		g.replies = map[string]reply{}
	}
	wasOut := g.replies[id].shutsOut()
	g.replies[id] = reply{running, time.Now()}
	g.mu.Unlock()

	if running.isTooOld() && !wasOut {
		g.Log.Error("rejecting a member, because "+ErrTooOld.Error(), "member", running.Node, "version", running.Version)
		g.Disconnect(id)
	}
}

// AddAlarm raises an alarm if members are being shut out.
func (g *Guard) AddAlarm(a *policy.Alarms) {
	g.mu.Lock()
	defer g.mu.Unlock()

	var old []Running
	for _, r := range g.replies {
		if r.shutsOut() {
			old = append(old, r.Running)
		}
	}
	if len(old) == 0 {
		return
	}

	kind := alarm.VersionTooOld
	if !slices.ContainsFunc(old, func(r Running) bool { return r.Voter }) {
		kind = kind.Mild()
	}
	kind.Raise(a, "rejects %s, because %v; a rejected member gets no drains or other changes, so stop it, and start it on this version",
		describe(old), ErrTooOld)
}

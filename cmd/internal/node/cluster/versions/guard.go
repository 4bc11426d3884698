package versions

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

const (
	askAgainAfter = 2 * time.Second  // so that an upgraded member is soon let in
	retryAfter    = 10 * time.Second // if the member has not replied, so that few of its calls wait for the timeout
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

	asking  singleflight.Group // by member ID
	mu      sync.Mutex
	replies map[string]reply // by member ID
}

// A reply is what a member last said of itself.
type reply struct {
	Running
	at      time.Time // zero if it has never replied
	nextAsk time.Time
}

// shutsOut reports whether the reply is recent, and names a version that is too old.
func (r reply) shutsOut() bool { return r.isTooOld() && time.Since(r.at) < forgetAfter }

// rejection returns the error for a member that the reply shuts out, or nil.
func (r reply) rejection() error {
	if !r.shutsOut() {
		return nil
	}
	return fmt.Errorf("%s is rejected, because %w; restart it on the cluster's version", describe([]Running{r.Running}), ErrTooOld)
}

// Screen returns an error if the member with an ID is too old. It implements [peer.Config.Screen].
//
// A member that cannot be asked passes, because one that was upgraded together with this node must not be lost to a link
// that works in one direction.
func (g *Guard) Screen(ctx context.Context, id string) error {
	record := g.State().Members.Ref(id)
	if record == nil || id == g.ID() || (record.Feature >= feature.Previous && !g.lastReply(id).shutsOut()) {
		return nil
	}

	_, _, _ = g.asking.Do(id, func() (any, error) {
		g.refresh(context.WithoutCancel(ctx), record) // a caller that is in a hurry must not let an old member in
		return nil, nil
	})
	return g.lastReply(id).rejection()
}

// CheckAnnounced returns an error if a member announces a level that is too low, and then shuts it out. Its record does
// not show that it was downgraded.
func (g *Guard) CheckAnnounced(record *policy.Member, level int) error {
	if level >= feature.Previous {
		return nil
	}

	g.record(record, Running{Version: g.lastReply(record.ID).Version, Level: level})
	return g.lastReply(record.ID).rejection()
}

// refresh asks a member what it runs, if that is due.
func (g *Guard) refresh(ctx context.Context, m *policy.Member) {
	if time.Now().Before(g.lastReply(m.ID).nextAsk) {
		return
	}

	running, err := g.Ask(ctx, *m)
	if err != nil {
		g.update(m.ID, func(r *reply) { r.nextAsk = time.Now().Add(retryAfter) })
		return
	}
	g.record(m, running)
}

// record keeps a member's reply, and disconnects the member if that shuts it out.
func (g *Guard) record(m *policy.Member, running Running) {
	running.Node, running.Voter = m.Node, m.Voter

	var wasOut bool
	g.update(m.ID, func(r *reply) {
		wasOut = r.shutsOut()
		*r = reply{running, time.Now(), time.Now().Add(askAgainAfter)}
	})

	if running.isTooOld() && !wasOut {
		g.Log.Error("rejecting a member, because "+ErrTooOld.Error(), "member", running.Node, "version", running.Version)
		g.Disconnect(m.ID)
	}
}

func (g *Guard) lastReply(id string) reply {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.replies[id]
}

func (g *Guard) update(id string, edit func(*reply)) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if g.replies == nil {
		g.replies = map[string]reply{}
	}
	r := g.replies[id]
	edit(&r)
	g.replies[id] = r
}

// AddAlarm raises an alarm if members are being shut out.
func (g *Guard) AddAlarm(a *policy.Alarms) {
	g.mu.Lock()
	defer g.mu.Unlock()

	var old []Running
	oldVoters := 0
	for _, r := range g.replies {
		if !r.shutsOut() {
			continue
		}

		old = append(old, r.Running)
		if r.Voter {
			oldVoters++
		}
	}
	if len(old) == 0 {
		return
	}

	effect := "rejected members get no drains or other changes, so stop all of them, and then start them on this version"
	if 2*oldVoters > len(find.Voters(g.State(), "")) {
		effect = "they are the majority, so it is this node that gets no drains or other changes; put their version back on it, " +
			"or stop all of them, and then start them on this version"
	}
	alarm.VersionTooOld.Raise(a, "rejects %s, because %v; %s", describe(old), ErrTooOld, effect)
}

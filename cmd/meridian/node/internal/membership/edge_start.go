package membership

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// IsEdge reports whether the node with a data directory and a stored state is an edge. Its member record decides that,
// and the setting in node.yaml only until it has one. stored may be nil.
func IsEdge(dir *datadir.Dir, stored *policy.State, setting bool) bool {
	if stored == nil {
		return setting
	}

	id, _ := dir.Read(datadir.ServerIDFile) // a node without an ID has no record
	if record := stored.Members.Ref(string(id)); record != nil {
		return record.Edge
	}
	return setting
}

// An edge that starts cannot know whether it was confirmed as stopped, and has missed drains or an upgrade. So it serves
// nothing before it has caught up, unless the voters that serve DNS are gone, and no other edge knows of a confirmation.

// A presence is what an edge finds at a voter's addresses. Higher values make it wait longer.
type presence int

const (
	voterDown    presence = iota // its machine refuses connections
	voterSilent                  // nothing comes back, which may be the fault of the edge's link
	voterRunning                 // it replies on its cluster port or to a DNS query
)

// An edgeStart decides when an edge that cannot catch up serves its stored state.
type edgeStart struct {
	voters    func() []policy.Member
	look      func(context.Context, policy.Member) presence
	confirmed func(context.Context) bool // reports whether another edge knows that this one was confirmed as stopped
}

// await returns true once all voters are down, or none has been seen to run for serveAnywayAfter, unless the edge was
// confirmed as stopped. It returns false if ctx is done first.
func (e edgeStart) await(ctx context.Context) bool {
	for seen := time.Now(); timing.Sleep(ctx, serveStoredAfter); {
		switch found := e.survey(ctx); {
		case found == voterRunning:
			seen = time.Now()
		case found == voterSilent && time.Since(seen) < serveAnywayAfter:
		case !e.confirmed(ctx):
			return ctx.Err() == nil
		}
	}
	return false
}

// survey returns the highest presence among the voters that serve DNS.
func (e edgeStart) survey(ctx context.Context) (highest presence) {
	results := make(chan presence)
	asked := 0
	for _, m := range e.voters() {
		if m.ServesDNS() {
			asked++
			go func() { results <- e.look(ctx, m) }()
		}
	}

	for range asked {
		highest = max(highest, <-results)
	}
	return highest
}

// lookAt returns the presence of a voter.
func (m *Manager) lookAt(ctx context.Context, voter policy.Member) presence {
	call, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()

	switch _, err := m.processAt(call, voter.Cluster); {
	case err == nil, m.Answers(ctx, voter):
		return voterRunning
	case errors.Is(err, syscall.ECONNREFUSED):
		return voterDown
	}
	return voterSilent
}

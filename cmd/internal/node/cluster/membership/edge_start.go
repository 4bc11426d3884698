package membership

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/versions"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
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
// nothing before it has caught up with a voter that has a leader, unless it finds no such voter.

// A presence is what an edge finds at a voter's addresses. Higher values make it wait longer.
type presence int

const (
	voterDown    presence = iota // its machine refuses connections, or it runs a version that is too old
	voterSilent                  // it has no leader, or nothing comes back, which may be the fault of the site's link
	voterRunning                 // it has a leader, or replies only to DNS queries
)

// An edgeStart decides when an edge that cannot catch up serves its stored state.
type edgeStart struct {
	voters    func() []policy.Member
	look      func(context.Context, policy.Member) presence
	askAround func(context.Context)
}

// await returns true once all voters are down, or none has been seen to run for serveAnywayAfter. It returns false if ctx
// is done first.
func (e edgeStart) await(ctx context.Context) bool {
	for seen := time.Now(); timing.Sleep(ctx, serveStoredAfter); {
		switch found := e.survey(ctx); {
		case found == voterRunning:
			seen = time.Now()
		case found == voterDown, time.Since(seen) >= serveAnywayAfter:
			e.askAround(ctx)
			return ctx.Err() == nil
		}
	}
	return false
}

// survey returns the highest presence among the voters.
func (e edgeStart) survey(ctx context.Context) (highest presence) {
	voters, results := e.voters(), make(chan presence)
	for _, m := range voters {
		go func() { results <- e.look(ctx, m) }()
	}

	for range voters {
		highest = max(highest, <-results)
	}
	return highest
}

var errLeaderless = errors.New("that node has no leader")

// checkLed returns an error unless the node at addr replies, and has a leader.
func (m *Manager) checkLed(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()

	reply, err := m.Peers.Ask(ctx, addr, rpc.CallStatus, rpc.StatusRequest{})
	if err != nil {
		return err
	}
	if reply.Leader == "" {
		return errLeaderless
	}
	return nil
}

// lookAt returns the presence of a voter.
func (m *Manager) lookAt(ctx context.Context, voter policy.Member) presence {
	switch err := m.checkLed(ctx, voter.Cluster); {
	case err == errLeaderless:
		return voterSilent
	case errors.Is(err, versions.ErrTooOld):
		return voterDown
	case err == nil, voter.ServesDNS() && m.Answers(ctx, voter):
		return voterRunning
	case errors.Is(err, syscall.ECONNREFUSED):
		return voterDown
	}
	return voterSilent
}

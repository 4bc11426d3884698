package split

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// patience is how long a round of questions may delay its callers, counted from its start.
const patience = 500 * time.Millisecond

// An Inquiry finds splits for callers that cannot wait, such as a drain. The zero value is ready to use.
//
// Callers share a round of questions until every voter has replied or failed. So a voter that has just died delays only
// one of a drain's preview and its write, and a late view still counts for the second.
type Inquiry struct {
	mu    sync.Mutex
	round *round // nil unless one is under way
}

// A round asks each voter for its view once.
type round struct {
	due     <-chan struct{} // closed when it has ended, or after patience
	replies []reply         // guarded by Inquiry.mu
}

// Alarms returns the alarms that follow from the views that arrive in time. leader is the leader's label, or "". ask returns
// a voter's view, or nil. It must limit its own time.
func (q *Inquiry) Alarms(ctx context.Context, s *policy.State, leader string, ask func(context.Context, policy.Member) *rpc.SiteView) []policy.Alarm {
	voters := find.Voters(s, "")
	if leader == "" || !isPossible(voters) {
		return nil
	}

	r := q.join(context.WithoutCancel(ctx), voters, ask)
	select {
	case <-r.due:
	case <-ctx.Done():
	}

	q.mu.Lock()
	replies := slices.Clone(r.replies)
	q.mu.Unlock()

	var found policy.Alarms
	AddAlarms(s, leader, replies, &found)
	return found.Coded
}

// join returns the round that is under way, or starts one.
func (q *Inquiry) join(ctx context.Context, voters []policy.Member, ask func(context.Context, policy.Member) *rpc.SiteView) *round {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.round != nil {
		return q.round
	}

	due, end := context.WithTimeout(ctx, patience)
	r := &round{due: due.Done(), replies: make([]reply, len(voters))}
	q.round = r

	var all sync.WaitGroup
	for i, m := range voters {
		r.replies[i].Member = m
		all.Go(func() {
			view := ask(ctx, m)

			q.mu.Lock()
			defer q.mu.Unlock()
			r.replies[i].Value.Site = view
		})
	}

	go func() {
		defer end()
		all.Wait()

		q.mu.Lock()
		defer q.mu.Unlock()
		q.round = nil
	}()
	return r
}

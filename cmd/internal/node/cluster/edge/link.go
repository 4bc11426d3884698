// Package edge connects an edge to the voters. An edge sends no reports, so it checks in with each voter instead, and it
// fetches their votes only while it needs them. Start with [Link], which is the edge's end, and [Server].
package edge

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

const (
	interval = time.Second

	checkInTimeout = 4 * time.Second  // allows for a few lost packets between continents
	votesTimeout   = 15 * time.Second // allows for whole reports on such a link
	refreshTimeout = 2 * time.Second  // for which an operator's request waits for votes
)

// A Link is an edge's contact with the voters. The exported fields must be set before use.
type Link struct {
	State   func() *policy.State
	Peers   *rpc.Client
	Reports *vantage.ReportTable
	Voters  func() []policy.Member // returns them with their current addresses
	Leader  func() string          // returns the leader's member ID, or ""
	Served  func() uint64          // returns the log index that the edge answers from

	NeedsVotes    func() bool                     // reports whether the edge cannot rely on the cluster's verdicts
	VoterMoved    func()                          // is called when a voter says that it has moved writers
	SetCountdowns func(map[string]units.Duration) // receives the leader's TTL countdowns
	Withhold      func(bool)                      // stops or resumes answering
	Failed        func(err error, addr string)    // receives each error, which may say that the edge was removed

	checkIns, votes rpc.Poller

	refreshing sync.Mutex
	refreshed  time.Time

	mu         sync.Mutex
	replied    map[string]time.Time // by voter
	countdowns map[string]units.Duration
	confirmed  uint64 // the highest News.Confirmed
}

// Steps returns the edge's periodic calls.
func (l *Link) Steps() []timing.Step {
	return []timing.Step{
		{Interval: interval, Do: l.checkIn},
		{Interval: interval, Do: l.pollVotes},
		{Interval: resumeInterval, Do: func(context.Context) { l.noteConfirmed(0) }},
	}
}

// reached returns the voters that have just replied. The leader comes first.
func (l *Link) reached() []policy.Member {
	voters, leader := l.Voters(), l.Leader()
	l.mu.Lock()
	defer l.mu.Unlock()

	voters = slices.DeleteFunc(voters, func(m policy.Member) bool { return time.Since(l.replied[m.ID]) > rpc.SilentAfter })
	if i := slices.IndexFunc(voters, func(m policy.Member) bool { return m.ID == leader }); i > 0 {
		voters[0], voters[i] = voters[i], voters[0]
	}
	return voters
}

// Alone reports whether no voter has replied for some seconds.
func (l *Link) Alone() bool {
	return !slices.ContainsFunc(l.Voters(), func(m policy.Member) bool { return l.Reports.Silence(m.ID) == 0 })
}

// checkIn calls every voter, and asks one of them for the news. An edge that reaches none also calls another edge, which
// may know that the cluster was recovered without it.
func (l *Link) checkIn(ctx context.Context) {
	members, reached := l.Voters(), l.reached()
	if len(reached) == 0 {
		l.noteCountdowns(nil)
		members = append(members, Some(l.State(), l.Peers.Self(), 1)...)
	}

	l.checkIns.Poll(ctx, members, checkInTimeout, func(ctx context.Context, m policy.Member) {
		req := CheckIn{Served: l.Served(), WantsNews: len(reached) > 0 && m.ID == reached[0].ID}

		news, err := l.Peers.Ask(ctx, m.Cluster, Call, req)
		if err != nil {
			l.Failed(err, m.Cluster)
			return
		}

		l.noteReply(m.ID)
		l.noteConfirmed(news.Confirmed)
		if news.MovesWriters && !m.Edge {
			l.VoterMoved()
		}
		if req.WantsNews {
			l.noteNews(news)
		}
	})
}

// Some returns up to n random edges other than self. Calling all of them would cost the square of their number.
func Some(s *policy.State, self string, n int) []policy.Member {
	edges := find.Edges(s, self)
	rand.Shuffle(len(edges), func(i, j int) { edges[i], edges[j] = edges[j], edges[i] })
	return edges[:min(n, len(edges))]
}

func (l *Link) noteReply(id string) {
	l.Reports.NoteContact(id)
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.replied == nil {
		l.replied = map[string]time.Time{}
	}
	l.replied[id] = time.Now()
}

// noteNews takes the members that a voter hears as heard, so that this node's own calls wait for them.
func (l *Link) noteNews(news News) {
	for id := range l.State().Members.Refs {
		if _, silent := slices.BinarySearch(news.Silent, id); !silent {
			l.Reports.NoteContact(id)
		}
	}
	l.noteCountdowns(news.Countdowns)
}

func (l *Link) noteCountdowns(countdowns map[string]units.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !maps.Equal(countdowns, l.countdowns) {
		l.countdowns = countdowns
		l.SetCountdowns(countdowns)
	}
}

// pollVotes starts to fetch the votes, if the edge needs them.
func (l *Link) pollVotes(ctx context.Context) {
	if !l.NeedsVotes() {
		return
	}

	reached := l.reached()
	l.votes.Poll(ctx, reached, votesTimeout, func(ctx context.Context, m policy.Member) { l.fetchVotes(ctx, m, reached) })
}

// RefreshVotes fetches the votes for an operator's question about health, unless it has just done so.
func (l *Link) RefreshVotes(ctx context.Context) {
	l.refreshing.Lock()
	defer l.refreshing.Unlock()
	if time.Since(l.refreshed) < interval {
		return
	}
	defer func() { l.refreshed = time.Now() }()

	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()

	reached := l.reached()
	var calls sync.WaitGroup
	for _, m := range reached {
		calls.Go(func() { l.fetchVotes(ctx, m, reached) })
	}
	calls.Wait()
}

// fetchVotes fetches a voter's report. The first of the reached voters also passes on those of all other vantages.
func (l *Link) fetchVotes(ctx context.Context, voter policy.Member, reached []policy.Member) {
	ids := []string{voter.ID}
	if voter.ID == reached[0].ID {
		for _, v := range find.Vantages(l.State()) {
			if !slices.ContainsFunc(reached, func(m policy.Member) bool { return m.ID == v.ID }) {
				ids = append(ids, v.ID)
			}
		}
	}

	if reply, err := l.Peers.Ask(ctx, voter.Cluster, vantage.CallVotes, l.Reports.RequestVotes(ids)); err == nil {
		l.Reports.AddVotes(reply)
	}
}

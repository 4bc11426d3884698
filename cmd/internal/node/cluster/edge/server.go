package edge

import (
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Call is the call in which an edge sends a [CheckIn]. [Server.Serve] serves it.
var Call = peer.Call[CheckIn, News]{Name: "check-in"}

// A CheckIn tells a voter that an edge is running.
type CheckIn struct {
	Served    uint64 `json:"served,omitempty"` // the log index that it answers from
	WantsNews bool   `json:"wantsNews,omitempty"`
}

// News holds what a voter knows, and the log does not tell an edge.
type News struct {
	Confirmed    uint64 `json:"confirmed,omitempty"`    // its log index, if there the caller is confirmed as stopped
	MovesWriters bool   `json:"movesWriters,omitempty"` // it follows a promotion that the leader has missed

	// These are set only on request.
	Silent     []string                  `json:"silent,omitempty"`     // the sorted IDs of the members that it does not hear
	Countdowns map[string]units.Duration `json:"countdowns,omitempty"` // by check ID; they lower the TTLs in a range
}

// maxCountdowns limits News.Countdowns. In a larger failure, edges get none, because the leader needs its CPU and its
// links for the verdicts.
const maxCountdowns = 256

// A Server receives the edges' check-ins. Its fields must be set before use.
type Server struct {
	State        func() *policy.State
	Reports      *vantage.ReportTable
	Countdowns   func() map[string]units.Duration
	MovesWriters func() bool
	NoteServed   func(id string, index uint64)
}

// Serve serves [Call].
func (srv *Server) Serve(from string, in CheckIn) (news News) {
	s := srv.State()
	if m := s.Members.Ref(from); m != nil && m.Edge {
		srv.Reports.NoteContact(from)
		srv.NoteServed(from, in.Served)
	}

	news.MovesWriters = srv.MovesWriters()
	if s.IsStoppedEdge(from) {
		news.Confirmed = s.Index
	}
	if !in.WantsNews {
		return news
	}

	ages := srv.Reports.Ages()
	for id := range s.Members.Refs {
		if age, heard := ages[id]; !heard || time.Duration(age) > rpc.SilentAfter {
			news.Silent = append(news.Silent, id)
		}
	}

	if countdowns := srv.Countdowns(); len(countdowns) <= maxCountdowns {
		news.Countdowns = countdowns
	}
	return news
}

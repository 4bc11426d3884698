package vantage

import (
	"maps"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// An edge gets no reports, and fetches them from the voters while it needs them. As with reports that are sent, it gets
// updates once it has the whole report.

// CallVotes is the call in which an edge sends a [VotesRequest]. [VoteServer.Serve] serves it.
var CallVotes = peer.Call[VotesRequest, VotesReply]{Name: "votes"}

// A VotesRequest names the vantages whose reports an edge wants, by member ID, each with the report that it has.
type VotesRequest map[string]ReportVersion

// A ReportVersion identifies one of a vantage's reports. The zero value stands for none.
type ReportVersion struct {
	Boot uint64 `json:"boot,omitempty"`
	Seq  uint64 `json:"seq,omitempty"`
}

func versionOf(r policy.Report) ReportVersion { return ReportVersion{r.Boot, r.Seq} }

// A VotesReply holds the newer reports, by member ID.
type VotesReply map[string]Votes

// Votes holds either a whole report, or an update to the one that the edge has.
type Votes struct {
	Whole  []byte `json:"whole,omitempty"`
	Update []byte `json:"update,omitempty"`
}

// A VoteServer gives edges the reports that this node has. Reports must be set before use.
type VoteServer struct {
	Reports *ReportTable

	mu       sync.Mutex
	prepared map[string]*outgoingReport // by vantage
	copies   map[[2]string]*fetchedCopy // by edge and vantage
	pruned   time.Time
}

// fetchedCopy is what this node knows of an edge's copy of a report.
type fetchedCopy struct {
	remoteCopy
	sent *outgoingReport // last
	at   time.Time
}

// Serve serves [CallVotes]. It leaves out the vantages that have gone silent, because an edge takes each report as new.
func (vs *VoteServer) Serve(edge string, req VotesRequest) VotesReply {
	vs.mu.Lock()
	defer vs.mu.Unlock()

	now := time.Now()
	vs.prune(now)

	reply := VotesReply{}
	for id, has := range req {
		latest := vs.latest(id)
		if latest == nil || (latest.report.Boot == has.Boot && latest.report.Seq <= has.Seq) {
			continue
		}

		c := vs.copies[[2]string{edge, id}]
		if c != nil && versionOf(c.sent.report) == has && latest.report.Boot == has.Boot {
			c.confirm(c.sent)
		} else {
			c = new(fetchedCopy)
			vs.copies[[2]string{edge, id}] = c
		}
		c.sent, c.at = latest, now

		if update := c.update(latest, now); update != nil {
			reply[id] = Votes{Update: update}
		} else {
			reply[id] = Votes{Whole: latest.whole}
		}
	}
	return reply
}

// latest returns a vantage's report, or nil if it has none that is recent. The caller must hold vs.mu.
func (vs *VoteServer) latest(id string) *outgoingReport {
	r, ok := vs.Reports.recent(id, time.Duration(health.StandInAfter))
	if !ok {
		return nil
	}

	if known := vs.prepared[id]; known != nil && versionOf(known.report) == versionOf(r) {
		return known
	}

	prepared, err := prepareReport(r)
	if err != nil { // its vantage has encoded it already
		return nil
	}
	vs.prepared[id] = prepared
	return prepared
}

// prune forgets the copies of edges that have stopped asking. The caller must hold vs.mu.
func (vs *VoteServer) prune(now time.Time) {
	const keep = 30 * time.Second
	if now.Sub(vs.pruned) < keep {
		return
	}

	if vs.copies == nil {
		vs.copies = map[[2]string]*fetchedCopy{}
	}
	maps.DeleteFunc(vs.copies, func(_ [2]string, c *fetchedCopy) bool { return now.Sub(c.at) > keep })
	vs.prepared, vs.pruned = map[string]*outgoingReport{}, now
}

// RequestVotes returns an edge's request for the reports of the vantages with some IDs.
func (t *ReportTable) RequestVotes(ids []string) VotesRequest {
	req := VotesRequest{}
	for _, id := range ids {
		r, _ := t.latest(id)
		req[id] = versionOf(r)
	}
	return req
}

// AddVotes records the reports that a voter has given this edge. It drops one that it cannot read, and the voter then
// sends the whole of it.
func (t *ReportTable) AddVotes(reply VotesReply) {
	for id, votes := range reply {
		var r policy.Report
		var err error
		if votes.Update != nil {
			earlier, _ := t.latest(id)
			r, err = applyUpdate(earlier, votes.Update)
		} else {
			err = r.UnmarshalBinary(votes.Whole)
		}

		if err == nil && r.Vantage == id {
			t.Add(r)
		}
	}
}

package tail

import (
	"cmp"
	"slices"
)

// A Proof says how far a log is known to be live. A heartbeat shows only that the log's reader runs, while the server may
// buffer its lines, drop them or write them elsewhere.
type Proof struct {
	Until      int64  `json:"until,omitempty"`      // the lines of all requests before this time have arrived; 0 if none is known
	Problem    string `json:"problem,omitempty"`    // why lines are known to be missing
	Unverified string `json:"unverified,omitempty"` // why the log, or a part of it, cannot be checked
	Waived     bool   `json:"waived,omitempty"`     // nothing can be checked, so the heartbeats must do
}

// noProof stands for the proof of a source that sends none.
var noProof = Proof{Waived: true, Unverified: "only a current sidecar checks that its log is live"}

// proof returns the proof that applies to a series in a query.
func (q Query) proof(s *Series) Proof {
	if s.Load {
		return Proof{Waived: true}
	}

	p := *cmp.Or(s.Proof, &noProof)
	p.Waived = p.Waived || q.ForReport
	return p
}

// shortfall returns why the proof does not reach beyond the start of a drain, or "". The phrase's subject is the log.
func (p Proof) shortfall(start int64) string {
	switch {
	case p.Problem != "":
		return "is not shown to be live: " + p.Problem
	case !p.Waived && p.Until <= start+1:
		return "has yet to show a request that was sent during the drain"
	}
	return ""
}

// unverifiedNote describes those of some rows whose logs were not verified, or returns nil if there are none.
func unverifiedNote(rows []Row) []string {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return r.Unverified == "" })
	if len(rows) == 0 {
		return nil
	}
	return []string{rows[0].Source() + " of " + rows[0].Endpoint + " was not verified: " + rows[0].Unverified + andMore(rows)}
}

package shipper

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// maxSamples limits the history.
const maxSamples = 1024

// addHistory adds a period's observations to the history, if it has a proof.
func (s *Shipper) addHistory(period []policy.Observation) {
	if s.Proof == nil {
		return
	}

	for _, o := range period {
		o.AddTo(&s.history)
	}
	s.history.Compact(maxSamples)
}

// HasGone reports whether the periods so far prove that the traffic has left since a drain began, as a node would judge them.
func (s *Shipper) HasGone(drainedAt, now time.Time) bool {
	q := tail.Query{Start: drainedAt.Unix(), Endpoints: []tail.Endpoint{{Names: []string{s.history.Name}}}}
	return tail.Measure(q, []tail.Series{s.history}, now.Unix()).Below(tail.SafeShare)
}

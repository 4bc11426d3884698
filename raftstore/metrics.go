package raftstore

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// metrics holds the Prometheus metrics that the Store updates itself.
type metrics struct {
	reopens   prometheus.Counter
	proposals *prometheus.CounterVec
	duration  prometheus.Histogram
}

// registerMetrics creates the metrics, and registers them unless reg is nil. Most are read from Status when scraped.
func (s *Store) registerMetrics(reg prometheus.Registerer) error {
	s.metrics = &metrics{
		reopens: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "meridian_raft_restarts_total", Help: "How often Raft had to be reopened. The node's log says why; usually the disk has failed."}),
		proposals: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "meridian_raft_proposals_total", Help: "Changes proposed at this node. The result is `applied`, `refused`, `error`, or `unavailable` if the cluster cannot accept changes."}, []string{"result"}),
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "meridian_raft_proposal_duration_seconds", Help: "Time from proposing a change at this node to having its outcome.",
			Buckets: []float64{.001, .002, .005, .01, .02, .05, .1, .2, .5, 1, 2, 5}}),
	}

	if reg == nil {
		return nil
	}

	gauge := func(name, help string, value func(Status) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "meridian_raft_" + name, Help: help}, func() float64 { return value(s.Status()) })
	}

	truth := func(b bool) float64 {
		if b {
			return 1
		}
		return 0
	}

	for _, c := range []prometheus.Collector{
		s.metrics.reopens, s.metrics.proposals, s.metrics.duration,
		gauge("leader", "1 while this node is the leader. The sum across the nodes should be 1.", func(st Status) float64 { return truth(st.Role == "leader") }),
		gauge("healthy", "1 while Raft works. At 0, the node is not applying the cluster's changes.", func(st Status) float64 { return truth(st.Problem == "") }),
		gauge("term", "Raft's term. If it rises often, the cluster keeps holding elections.", func(st Status) float64 { return float64(st.Term) }),
		gauge("commit_index", "The index of the last log entry that is known to be committed.", func(st Status) float64 { return float64(st.Commit) }),
		gauge("applied_index", "The index of the last log entry that this node has applied.", func(st Status) float64 { return float64(st.Applied) }),
		gauge("last_contact_seconds", "The time since the last contact with a leader, or 0 on the leader.", func(st Status) float64 { return st.LastContact.Seconds() }),
		gauge("voters", "How many nodes have a vote. It should equal the number of nodes that you run.", func(st Status) float64 {
			n := 0
			for _, server := range st.Servers {
				if server.Voter {
					n++
				}
			}
			return float64(n)
		}),
		gauge("log_file_bytes", "The size of `raft.db`, which never shrinks. Make sure that it cannot fill the disk.", func(Status) float64 {
			info, err := os.Stat(filepath.Join(s.cfg.Dir, logFileName))
			if err != nil {
				return 0
			}
			return float64(info.Size())
		}),
	} {
		if err := reg.Register(c); err != nil {
			return fmt.Errorf("registering the replicated store's metrics: %w", err)
		}
	}

	return nil
}

// observeProposal records the result and duration of one proposal.
func (m *metrics) observeProposal(took time.Duration, o policy.Outcome, err error) {
	result := "applied"
	switch {
	case apierr.KindOf(err) == apierr.Unavailable:
		result = "unavailable"
	case err != nil:
		result = "error"
	case o.Refused != nil:
		result = "refused"
	}

	m.proposals.WithLabelValues(result).Inc()
	m.duration.Observe(took.Seconds())
}

package vantage

import (
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/cadence"
	"github.com/meridian-gtm/meridian/policy"
)

// A vantage sends its report at a constant rate: once in each period. The period grows with the report, so that
// at most reportRate bytes a second go to each node.
const (
	minReportPeriod = 200 * time.Millisecond
	maxReportPeriod = time.Second
	reportRate      = 384 << 10
)

// reportPeriod returns the period for a report of the given size in bytes.
func reportPeriod(size int) time.Duration {
	return min(maxReportPeriod, max(minReportPeriod, time.Duration(size)*time.Second/reportRate))
}

// untilReport returns the wait until a period ends. The shortest period is aligned with other periodic tasks, and
// longer ones are never cut short.
func untilReport(period time.Duration) time.Duration {
	if period == minReportPeriod {
		return cadence.Next(period)
	}
	return period
}

// NewBytesCounter registers and returns the counter of report bytes sent, whose rate does not depend on failures.
func NewBytesCounter(registry *prometheus.Registry) prometheus.Counter {
	c := prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: "meridian", Subsystem: "probe", Name: "report_octets_total", Help: "Bytes of health reports sent to other nodes. The rate does not depend on failures.",
	})
	registry.MustRegister(c)
	return c
}

// Reporter sends a vantage's report to every node once in each period: at its end, or immediately when an opinion
// changes. A slow node does not delay the others, and gets the newest report next.
type Reporter struct {
	Recipients   func() []policy.Member // returns the nodes to send to
	Current      func() policy.Report
	Changed      <-chan struct{}
	DeliverLocal func(policy.Report) // delivers the report locally
	Send         func(ctx context.Context, addr string, body []byte) error
	BytesSent    prometheus.Counter // counts the bytes sent

	mu      sync.Mutex
	sending map[string]bool // addresses with a send in flight; true if a newer report is waiting
	latest  []byte
	running sync.WaitGroup
}

// Run sends reports until ctx is done.
func (r *Reporter) Run(ctx context.Context) error {
	r.sending = map[string]bool{}
	defer r.running.Wait()

	period := minReportPeriod
	end := time.NewTimer(untilReport(period))
	defer end.Stop()

	sent := false
	for {
		changed := r.Changed
		if sent { // further changes wait for the next period
			changed = nil
		}

		select {
		case <-ctx.Done():
			return nil
		case <-end.C:
			end.Reset(untilReport(period))
			if sent {
				sent = false
				continue
			}
		case <-changed:
			sent = true
		}

		size, err := r.sendCurrent(ctx)
		if err != nil {
			return err
		}
		if p := reportPeriod(size); p != period {
			period = p
			end.Reset(period)
		}
	}
}

// sendCurrent sends the current report, and returns its size in bytes.
func (r *Reporter) sendCurrent(ctx context.Context) (size int, err error) {
	report := r.Current()
	r.DeliverLocal(report)
	body, err := report.MarshalBinary()
	if err != nil {
		return 0, err
	}

	r.mu.Lock()
	r.latest = body
	r.mu.Unlock()

	for _, m := range r.Recipients() {
		r.sendTo(ctx, m.Cluster)
	}
	return len(body), nil
}

// sendTo sends the latest report to addr in the background. If a send is in flight, the report follows it.
func (r *Reporter) sendTo(ctx context.Context, addr string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if _, busy := r.sending[addr]; busy {
		r.sending[addr] = true
		return
	}

	r.sending[addr] = false
	r.running.Go(func() {
		for again := true; again; {
			r.mu.Lock()
			body := r.latest
			r.mu.Unlock()

			limit, cancel := context.WithTimeout(ctx, maxReportPeriod)
			r.BytesSent.Add(float64(len(body)))
			_ = r.Send(limit, addr, body) // silence shows in the status, and the next report follows within a second
			cancel()

			r.mu.Lock()
			again = r.sending[addr] && ctx.Err() == nil
			if again {
				r.sending[addr] = false
			} else {
				delete(r.sending, addr)
			}
			r.mu.Unlock()
		}
	})
}

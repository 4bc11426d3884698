package vantage

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// A vantage sends its report, or an update to it, once in each period. The period grows with the report, so that
// at most reportRate bytes a second go to each node even if every opinion keeps changing.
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
		return timing.NextTick(period)
	}
	return period
}

// NewBytesCounter registers and returns the counter of report bytes sent.
func NewBytesCounter(registry *prometheus.Registry) prometheus.Counter {
	c := prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: "meridian", Subsystem: "probe", Name: "report_octets_total", Help: "Bytes of health reports and their updates sent to other nodes.",
	})
	registry.MustRegister(c)
	return c
}

// A ReportCall carries a report or an update. The request is raw, because a [Reporter] encodes it once for all nodes, and
// counts its bytes. The reply is for [FollowReply].
type ReportCall = peer.Call[peer.Raw, peer.Raw]

// CallReport carries a whole report. [Vantage.HandleReport] serves it.
var CallReport = ReportCall{Name: "report", ForAgents: true}

// Reporter sends a vantage's report to every node once in each period: at its end, or immediately when an opinion
// changes. A slow node does not delay the others, and gets the newest report next. Every message stems from a call to
// Current, so a prober that hangs falls silent, like one that is Blocked.
type Reporter struct {
	Recipients   func() []policy.Member // returns the nodes to send to
	Current      func() policy.Report
	Blocked      func() bool // reports whether the prober cannot start probes; may be nil
	Changed      <-chan struct{}
	DeliverLocal func(policy.Report) // delivers the report locally
	Send         func(ctx context.Context, addr string, call ReportCall, body []byte) error
	BytesSent    prometheus.Counter // counts the bytes sent

	mu         sync.Mutex
	recipients map[string]*recipient // by address
	latest     *outgoingReport
	running    sync.WaitGroup
}

// recipient is a node that gets reports.
type recipient struct {
	// The Reporter's lock guards these.
	senders  int  // goroutines that send to it
	waiting  bool // a newer report is waiting for one of them
	overlaps bool // the last call was a small update, and succeeded

	copy remoteCopy
}

// Across an ocean a call takes longer than a period, so a new vote would always wait for the reply to the last update.
// Small updates therefore overlap. Large ones do not, because they would only compete for the link.
const (
	maxOverlap  = 3
	smallUpdate = 4 << 10 // bytes
)

// admits reports whether the given number of calls to the node may be in flight.
func (to *recipient) admits(calls int) bool {
	return calls == 1 || (to.overlaps && calls <= maxOverlap)
}

// Run sends reports until ctx is done.
func (r *Reporter) Run(ctx context.Context) error {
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

		if r.Blocked != nil && r.Blocked() {
			continue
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
	latest, err := prepareReport(report)
	if err != nil {
		return 0, err
	}
	members := r.Recipients()

	r.mu.Lock()
	defer r.mu.Unlock()

	known := r.recipients
	r.recipients = make(map[string]*recipient, len(members))
	r.latest = latest
	for _, m := range members {
		to := cmp.Or(known[m.Cluster], new(recipient))
		r.recipients[m.Cluster] = to
		to.waiting = true
		if to.admits(to.senders + 1) {
			to.senders++
			r.running.Go(func() { r.sendWaiting(ctx, m.Cluster, to) })
		}
	}
	return len(latest.whole), nil
}

// sendWaiting sends the latest report to a node, until no newer one is waiting.
func (r *Reporter) sendWaiting(ctx context.Context, addr string, to *recipient) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for to.waiting && to.admits(to.senders) && ctx.Err() == nil {
		latest := r.latest
		to.waiting = false

		r.mu.Unlock()
		small := r.deliver(ctx, addr, &to.copy, latest)
		r.mu.Lock()

		to.overlaps = small
	}
	to.senders--
}

// deliver sends a node an update, or the whole report if it needs that, and reports whether a small update was enough.
// It ignores failures: silence shows in the status, and the next report follows within a second.
func (r *Reporter) deliver(ctx context.Context, addr string, remote *remoteCopy, latest *outgoingReport) (small bool) {
	if update := remote.update(latest, time.Now()); update != nil {
		switch err := r.send(ctx, addr, CallUpdate, update); {
		case err == nil:
			remote.confirm(latest)
			return len(update) <= smallUpdate
		case apierr.KindOf(err) != apierr.Stale:
			return false
		}
	}

	remote.forget()
	if r.send(ctx, addr, CallReport, latest.whole) == nil {
		remote.confirm(latest)
	}
	return false
}

// slowestLink is the rate, in bytes a second, of a link with a round trip of 300 ms that loses 3% of its packets.
const slowestLink = 32 << 10

// send makes one call, with a timeout that allows for its size.
func (r *Reporter) send(ctx context.Context, addr string, call ReportCall, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, maxReportPeriod+time.Duration(len(body))*time.Second/slowestLink)
	defer cancel()

	r.BytesSent.Add(float64(len(body)))
	return r.Send(ctx, addr, call, body)
}

package vantage

import (
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// CallUpdate is the call that carries an update.
//
// Once a node has a vantage's report, it gets updates instead. An update is the digest of the whole report, followed by
// a report with only some opinions: those that have changed, and a few more in turn, for their latencies. The node
// merges them into its copy, and accepts the result only if it has that digest. Otherwise it gets the whole report.
var CallUpdate = ReportCall{Name: "report-update", ForAgents: true}

const latencyRefresh = 10 * time.Second // in which updates carry every opinion once

// digest identifies all that a report says, except for its sequence number and latencies.
type digest [sha256.Size]byte

// withoutLatency returns the part of an opinion in which any difference counts as a change.
func withoutLatency(o policy.Opinion) policy.Opinion {
	o.Latency = 0
	return o
}

// digestOf returns the digest of a report.
func digestOf(r policy.Report) (digest, error) {
	buf := digestBuffers.Get().(*digestBuffer)
	defer digestBuffers.Put(buf)

	buf.opinions = buf.opinions[:0]
	for _, o := range r.Opinions {
		buf.opinions = append(buf.opinions, withoutLatency(o))
	}

	r.Seq = 0
	r.Opinions = buf.opinions

	var err error
	buf.body, err = r.AppendBinary(buf.body[:0])
	return sha256.Sum256(buf.body), err
}

// A digestBuffer holds the copies of a report that digestOf makes, several times a second for each vantage.
type digestBuffer struct {
	opinions []policy.Opinion
	body     []byte
}

var digestBuffers = sync.Pool{New: func() any { return new(digestBuffer) }}

// outgoingReport is a report that is ready to be sent.
type outgoingReport struct {
	report policy.Report
	whole  []byte
	digest digest
}

// prepareReport encodes a report, and computes its digest.
func prepareReport(r policy.Report) (*outgoingReport, error) {
	whole, err := r.MarshalBinary()
	if err != nil {
		return nil, err
	}

	sum, err := digestOf(r)
	return &outgoingReport{r, whole, sum}, err
}

// remoteCopy is what a vantage knows of one node's copy of its report. The zero value is a node without one.
type remoteCopy struct {
	mu          sync.Mutex
	confirmed   []policy.Opinion // of the newest report that the node accepted; never modified
	seq         uint64           // of that report
	unsure      map[int]uint64   // opinions that changed in updates without a reply: by index, the last such update's Seq
	next        int              // index of the next opinion whose latency is due
	refreshedAt time.Time        // when next last advanced
}

// confirm records that the node has accepted a report, or an update to it.
func (c *remoteCopy) confirm(r *outgoingReport) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if r.report.Seq < c.seq {
		return
	}
	c.confirmed = r.report.Opinions
	c.seq = r.report.Seq
	maps.DeleteFunc(c.unsure, func(_ int, seq uint64) bool { return seq <= c.seq })
}

// forget records that the node needs a whole report.
func (c *remoteCopy) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.confirmed = nil
}

// update returns the update that brings the copy up to r, or nil if the whole report should be sent instead.
func (c *remoteCopy) update(r *outgoingReport, now time.Time) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()

	all := r.report.Opinions
	if c.confirmed == nil || !slices.EqualFunc(c.confirmed, all, func(a, b policy.Opinion) bool { return a.Key == b.Key }) {
		c.refreshedAt = now
		return nil
	}

	from, due := c.takeDue(now)
	part := r.report
	part.Opinions = nil
	for i, o := range all {
		if withoutLatency(o) != withoutLatency(c.confirmed[i]) {
			if c.unsure == nil {
				c.unsure = map[int]uint64{}
			}
			c.unsure[i] = r.report.Seq
		}
		if _, unsure := c.unsure[i]; unsure || (i-from+len(all))%len(all) < due {
			part.Opinions = append(part.Opinions, o)
		}
	}

	body, err := part.AppendBinary(slices.Clone(r.digest[:]))
	if err != nil || len(body) >= len(r.whole) {
		return nil
	}
	return body
}

// takeDue returns the run of opinions whose latencies are due: its first index and its length. It may wrap around.
// The caller must hold c.mu.
func (c *remoteCopy) takeDue(now time.Time) (from, due int) {
	n := len(c.confirmed)
	due = int(min(now.Sub(c.refreshedAt), latencyRefresh) * time.Duration(n) / latencyRefresh)
	if due == 0 {
		return 0, 0
	}

	from = c.next % n
	c.next = from + due
	c.refreshedAt = now
	return from, due
}

// errNeedReport asks a vantage for its whole report.
var errNeedReport = apierr.Errorf(apierr.Stale, "this update does not match the health report that this node has; send the whole report")

// applyUpdate returns the report that results from an update to an earlier one.
func applyUpdate(earlier policy.Report, body []byte) (r policy.Report, err error) {
	if len(body) < sha256.Size {
		return r, apierr.Errorf(apierr.Invalid, "an update to a health report is cut short at %d bytes", len(body))
	}
	if err := r.UnmarshalBinary(body[sha256.Size:]); err != nil {
		return r, err
	}
	if r.Boot == earlier.Boot && r.Seq < earlier.Seq { // a later update has overtaken it
		return earlier, nil
	}

	changed := r.Opinions // in the order of the whole report
	r.Opinions = slices.Clone(earlier.Opinions)
	for i := range r.Opinions {
		if len(changed) > 0 && changed[0].Key == r.Opinions[i].Key {
			r.Opinions[i] = changed[0]
			changed = changed[1:]
		}
	}

	if sum, err := digestOf(r); err != nil || sum != digest(body) {
		return policy.Report{}, errNeedReport
	}
	return r, nil
}

// HandleUpdate is like HandleReport, for an update to the member's last report.
func (v *Vantage) HandleUpdate(_ context.Context, from string, body peer.Raw) (peer.Raw, error) {
	earlier, ok := v.Reports.latest(from)
	if !ok {
		return nil, errNeedReport
	}

	r, err := applyUpdate(earlier, body)
	if err != nil {
		return nil, err
	}
	return v.accept(from, r)
}

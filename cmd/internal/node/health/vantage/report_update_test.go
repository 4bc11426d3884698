package vantage

import (
	"context"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// reportLink is a running Reporter with 2,000 opinions, and the node that it sends to.
type reportLink struct {
	t *testing.T

	mu       sync.Mutex
	report   policy.Report
	node     *Vantage
	stale    bool // the node refuses every update
	loseNext bool // the next reply is lost
	bytes    int
	wholes   int // whole reports sent

	delay     time.Duration // in each direction
	delayNext time.Duration // added once, on the way to the node
	calls     int           // in flight
	mostCalls int
}

func newReportLink(t *testing.T) *reportLink {
	l := &reportLink{t: t, report: policy.Report{Vantage: "m1", Boot: 7}}
	l.restartNode()
	for i := range 2000 {
		l.report.Opinions = append(l.report.Opinions, policy.Opinion{Key: uint64(i + 1), Status: policy.Down})
	}

	r := Reporter{
		BytesSent: NewBytesCounter(prometheus.NewRegistry()), DeliverLocal: func(policy.Report) {}, Send: l.send, Current: l.current,
		Recipients: func() []policy.Member { return []policy.Member{{Cluster: "peer"}} },
	}
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(t.Context()) })
	t.Cleanup(running.Wait)

	l.run(time.Second, func() {})
	return l
}

func (l *reportLink) restartNode() {
	l.node = &Vantage{Reports: NewReportTable(), State: policy.NewState}
}

func (l *reportLink) current() policy.Report {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.report.Seq++
	r := l.report
	r.Opinions = slices.Clone(r.Opinions)
	return r
}

func (l *reportLink) send(ctx context.Context, _ string, call ReportCall, body []byte) error {
	l.mu.Lock()
	there := l.delay + l.delayNext
	back := l.delay
	l.delayNext = 0
	l.calls++
	l.mostCalls = max(l.mostCalls, l.calls)
	l.mu.Unlock()

	time.Sleep(there)
	err := l.receive(ctx, call, body)
	time.Sleep(back)

	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls--
	return err
}

func (l *reportLink) receive(ctx context.Context, call ReportCall, body []byte) (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.bytes += len(body)
	switch {
	case call.Name != CallUpdate.Name:
		l.wholes++
		_, err = l.node.HandleReport(ctx, "m1", body)
	case l.stale:
		err = errNeedReport
	default:
		_, err = l.node.HandleUpdate(ctx, "m1", body)
	}

	if l.loseNext {
		l.loseNext = false
		return apierr.Errorf(apierr.Unavailable, "no answer")
	}
	return err
}

// run resets the counts, calls change, and lets d pass.
func (l *reportLink) run(d time.Duration, change func()) {
	l.mu.Lock()
	l.bytes = 0
	l.wholes = 0
	l.mostCalls = 0
	change()
	l.mu.Unlock()

	time.Sleep(d)
	synctest.Wait()
}

// check checks that the node has the current report, and how many whole ones it took.
func (l *reportLink) check(what string, wholes int) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()

	got, _ := l.node.Reports.latest("m1")
	if !reflect.DeepEqual(got, l.report) || l.wholes != wholes {
		l.t.Errorf("%s: the node has report %d of %d, or other opinions, after %d whole ones instead of %d", what, got.Seq, l.report.Seq, l.wholes, wholes)
	}
}

func TestUpdatesKeepTheReportCurrent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newReportLink(t)
		l.run(latencyRefresh+time.Second, func() {
			for i := range l.report.Opinions {
				l.report.Opinions[i].Latency = 5
			}
		})
		l.check("new latencies", 0)
		if perSecond := l.bytes / 11; perSecond > 4000 {
			t.Errorf("%d bytes a second at rest", perSecond)
		}

		l.run(minReportPeriod, func() { l.report.Opinions[1500].Against = 1 })
		l.check("a sample against the vote", 0)
		l.run(minReportPeriod, func() { l.report.Abstaining = true })
		l.check("an abstention", 0)

		l.run(minReportPeriod, func() {
			l.report.Opinions[1900].Status = policy.Unknown
			l.loseNext = true
		})
		l.run(minReportPeriod, func() { l.report.Opinions[1900].Status = policy.Down })
		l.check("a change that was undone after its reply was lost", 0)

		l.run(time.Second, func() { l.report.Opinions = l.report.Opinions[1:] })
		l.check("a check is deleted", 1)
		l.run(time.Second, l.restartNode)
		l.check("the node restarts", 1)
		l.run(time.Second, func() { l.report.Boot++ })
		l.check("the vantage restarts", 0)
	})
}

func TestSmallUpdatesOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newReportLink(t)
		l.run(time.Second, func() { l.delay = 150 * time.Millisecond })
		for i := range 20 {
			l.run(minReportPeriod+l.delay, func() { l.report.Opinions[i].Against = 1 })
			if got, _ := l.node.Reports.latest("m1"); got.Opinions[i].Against != 1 {
				t.Fatalf("change %d has waited for the reply to an earlier update", i)
			}
		}

		l.run(minReportPeriod, func() { l.delayNext = 500 * time.Millisecond })
		l.run(time.Second, func() { l.report.Opinions[30].Against = 1 })
		l.mu.Lock()
		if l.wholes != 0 {
			t.Errorf("an update that was overtaken cost %d whole reports", l.wholes)
		}
		l.mu.Unlock()

		l.run(time.Second, func() { l.stale = true })
		l.run(time.Second, func() {})
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.mostCalls != 1 {
			t.Errorf("%d whole reports were in flight at once", l.mostCalls)
		}
	})
}

func TestWrongCopyIsNotRefreshed(t *testing.T) {
	r := policy.Report{Vantage: "m1", Opinions: make([]policy.Opinion, 100)}
	sent, err := prepareReport(r)
	if err != nil {
		t.Fatal(err)
	}

	remote := remoteCopy{confirmed: r.Opinions, refreshedAt: time.Now()}
	update := remote.update(sent, remote.refreshedAt)
	if _, err := applyUpdate(r, update); err != nil {
		t.Errorf("the right copy: %v", err)
	}
	for n := range len(update) {
		if _, err := applyUpdate(r, update[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}

	r.Opinions = slices.Clone(r.Opinions)
	r.Opinions[50].Status = policy.Down
	if _, err := applyUpdate(r, update); apierr.KindOf(err) != apierr.Stale {
		t.Errorf("a wrong copy: %v", err)
	}
}

package secondary

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/budget"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

const (
	scanInterval = 100 * time.Millisecond // also limits how often NOTIFY can refresh a zone
	firstRetry   = time.Second            // doubles up to the SOA's retry timer
	longRetry    = 5 * time.Minute        // replaces that timer before the first transfer

	maxLaneTransfers = 8    // BIND allows 10 by default
	maxLaneZones     = 1000 // zones that wait for one primary or for the log
)

// Fetcher refreshes all secondary zones. Set its fields and call Run once.
type Fetcher struct {
	State   func() *policy.State
	Clock   func() int64     // State's clock
	Now     func() time.Time // the wall clock, for TSIG
	Propose func(context.Context, change.Body) error
	Key     func(dnszone.Name) *tsig.Key
	Secret  func(name string) (string, error)
	Check   func(netip.AddrPort) error        // refuses addresses that must not be contacted
	Count   func(incremental bool, err error) // called after each transfer
	Inbox   *Inbox
	Log     *slog.Logger
	Memory  int64 // bytes that the process may use; 0: unknown

	budget   *budget.Pool
	batcher  stepBatcher
	timedOut sync.Map // primary -> when it last timed out
	running  sync.WaitGroup

	mu          sync.Mutex
	zones       map[string]*schedule // by Name.Key
	lanes       map[string]*lane     // by first primary
	fetchedSum  uint64               // the sum of State.Fetched at the last scan
	settingsSum uint64               // a sum of the settings whose change may fix a failure
	nextDue     int64
}

// schedule holds a zone's refresh timing, which only the leader knows. The zero value is due, so a new leader checks
// every zone: its predecessor may have acknowledged a NOTIFY and died.
type schedule struct {
	busy     bool
	due      int64
	asked    uint64
	backoff  time.Duration
	notifier netip.Addr
}

// lane limits the concurrent refreshes from one primary, so that a slow one delays only its own zones.
type lane struct {
	transfers chan struct{}
	zones     int
}

// Run refreshes and expires zones until ctx ends.
func (f *Fetcher) Run(ctx context.Context) {
	f.zones = map[string]*schedule{}
	f.lanes = map[string]*lane{}
	f.batcher = stepBatcher{f.Propose, make(chan queuedStep)}
	f.budget = budget.New(f.Memory)
	defer f.running.Wait()

	f.running.Go(func() { f.batcher.run(ctx) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(timing.NextTick(scanInterval)):
		}

		for lapsed := range slices.Chunk(f.scan(ctx), entryBytes/stepBytes) {
			if f.Propose(ctx, change.RecordFetches{Fetches: lapsed}) != nil {
				break // the next scan finds them again
			}
		}
	}
}

// scan starts the refreshes that are due, and returns a step for each zone whose expiry status has changed.
func (f *Fetcher) scan(ctx context.Context) (lapsed []change.Fetch) {
	f.mu.Lock()
	defer f.mu.Unlock()

	notified := f.Inbox.Take()
	s := f.State()
	now := f.Clock()
	settingsSum := s.Services.Sum() + s.TSIGKeys.Sum() + s.Secrets.Sum() + uint64(s.Signings.Len())
	if len(notified) == 0 && now < f.nextDue && s.Fetched.Sum() == f.fetchedSum && settingsSum == f.settingsSum {
		return nil
	}

	settingsChanged := settingsSum != f.settingsSum
	f.fetchedSum = s.Fetched.Sum()
	f.settingsSum = settingsSum
	f.nextDue = now + int64(time.Hour)

	for key, z := range s.Fetched.Refs {
		if f.zones[key] == nil {
			f.zones[key] = new(schedule)
		}

		plan := f.zones[key]
		if from, ok := notified[z.Zone]; ok {
			plan.notifier = from
		}
		if plan.notifier.IsValid() || plan.asked != z.Asked || (settingsChanged && z.Problem != "") {
			plan.due = 0
		}

		if plan.due > now {
			f.nextDue = min(f.nextDue, plan.due)
		} else if !plan.busy {
			f.startRefresh(ctx, s, z, plan)
		}

		if z.Expired != s.SecondaryZoneExpired(z, now) {
			lapsed, f.nextDue = append(lapsed, change.Fetch{Zone: z.Zone, Asked: z.Asked}), now
		} else if z.Expires() > now {
			f.nextDue = min(f.nextDue, z.Expires())
		}
	}

	if len(f.zones) > s.Fetched.Len() {
		maps.DeleteFunc(f.zones, func(key string, plan *schedule) bool { return !plan.busy && !s.Fetched.Has(key) })
	}
	return lapsed
}

// startRefresh starts a refresh in the background, unless its lane is full. The end of any refresh causes another scan.
func (f *Fetcher) startRefresh(ctx context.Context, s *policy.State, z *policy.SecondaryZoneState, plan *schedule) {
	source := s.SecondarySettings(z)
	if source == nil {
		return
	}

	l := f.lanes[source.Primaries[0]]
	if l == nil {
		l = &lane{transfers: make(chan struct{}, maxLaneTransfers)}
		f.lanes[source.Primaries[0]] = l
	}
	if l.zones >= maxLaneZones && !plan.notifier.IsValid() {
		return
	}

	r := &refresh{Fetcher: f, SecondaryZoneState: *z, source: source, catalog: s.IsCatalog(z.Zone), notifier: plan.notifier}
	r.have, _ = s.Zones.Get(z.Zone.Key())

	l.zones++
	plan.busy = true
	plan.asked = z.Asked
	plan.notifier = netip.Addr{}

	f.running.Go(func() {
		err := r.runAndRecord(ctx, l)

		f.mu.Lock()
		defer f.mu.Unlock()
		l.zones--
		plan.busy, f.nextDue = false, 0
		after, _ := f.State().Fetched.Get(z.Zone.Key())
		plan.reschedule(after, err, f.Clock())
	})
}

// runAndRecord runs a refresh and writes its result to the log. Failures of primaries are part of that result, and are
// not returned.
func (r *refresh) runAndRecord(ctx context.Context, l *lane) error {
	r.lease = r.budget.Lease()
	defer r.lease.Release()

	l.transfers <- struct{}{}
	steps, err := r.run(ctx)
	if err != nil {
		// Primaries drop a client that stops reading, so the transfer starts again when its turn comes.
		// Meanwhile it holds neither memory nor a place in the lane.
		<-l.transfers
		r.lease.Release()
		if err := r.lease.Wait(ctx); err != nil {
			return err
		}
		l.transfers <- struct{}{}
		steps, _ = r.run(ctx) // a lease that has waited is never busy
	}

	last := steps[len(steps)-1]
	err = r.batcher.write(ctx, steps[:len(steps)-1]...)
	<-l.transfers
	if err == nil && (ctx.Err() != nil || !r.worthRecording(last)) {
		return nil
	}
	if err == nil {
		err = r.batcher.write(ctx, last)
	}

	if isRejection(err) { // this step also frees the records that have arrived
		last = change.Fetch{Zone: r.Zone, Asked: r.Asked, Done: true, Problem: err.Error()}
		err = r.batcher.write(ctx, last)
	}
	if last.Problem != "" {
		r.Log.Warn("cannot refresh a secondary zone", "zone", r.Zone.String(), "error", last.Problem)
	}

	return err
}

// worthRecording reports whether a result needs a log entry. A repeated failure does not, nor does an early
// confirmation.
func (r *refresh) worthRecording(last change.Fetch) bool {
	if r.Pending || last.Version != nil || last.Problem != r.Problem || r.State().Arrivals.Has(r.Zone.Key()) {
		return true
	}
	alive := last.Problem == "" || (last.Blocked && r.Last != nil)
	return alive && r.Clock()-r.Refreshed >= int64(seconds(r.Last.Refresh)/2)
}

// reschedule sets the next refresh by the SOA's refresh timer after a success, or by exponential backoff after a
// failure.
func (sch *schedule) reschedule(z policy.SecondaryZoneState, err error, now int64) {
	if z.Last != nil && z.Problem == "" && err == nil {
		// Rounding down lets many zones share one log entry.
		interval := seconds(z.Last.Refresh)
		sch.backoff = 0
		sch.due = int64((time.Duration(z.Refreshed) + interval).Truncate(min(interval/10, time.Minute)))
		return
	}

	longest := longRetry
	if z.Last != nil {
		longest = seconds(z.Last.Retry)
	}

	sch.backoff = min(max(2*sch.backoff, firstRetry), longest)
	sch.due = now + int64(sch.backoff)
}

func seconds(n uint32) time.Duration { return time.Duration(n) * time.Second }

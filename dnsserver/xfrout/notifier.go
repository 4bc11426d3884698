package xfrout

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// The rates and intervals at which each node contacts each secondary.
const (
	pollInterval        = 2 * time.Millisecond  // between zones: 500 a second
	routinePollInterval = 10 * time.Millisecond // between checks and retries, which must not slow a secondary that is catching up
	maxConcurrentPolls  = 128                   // zones that await a response
	notifyInterval      = time.Second           // between the NOTIFYs of one zone
	minRetryDelay       = time.Second           // doubles while the secondary is behind
	maxRetryDelay       = time.Minute
	recheckInterval     = 10 * time.Minute       // for a secondary that is up to date
	postTransferDelay   = 200 * time.Millisecond // from the end of a transfer to the serial check
)

// peerQueue holds the zones that wait for a NOTIFY or serial check at one secondary. Server.mu guards it.
type peerQueue struct {
	urgent, routine []*zoneWatch // new serials go before routine checks
	zones           int
	wake            chan struct{}
	stop            context.CancelFunc
}

// zoneWatch tracks one zone at one secondary: the serial it should have, and the last one seen. Server.mu guards it.
type zoneWatch struct {
	policy.Secondary
	peer       *peerQueue
	zone       dnszone.Name
	catalog    bool
	soa        dnszone.RRset
	wantSerial uint32

	timer         *time.Timer // queues the watch
	queued        bool
	polling       bool
	removed       bool
	notifyPending bool // no NOTIFY was sent for wantSerial yet
	notifiedAt    time.Time
	caughtUpAt    time.Time // when it was first seen to have wantSerial
	retryDelay    time.Duration
	status        policy.TransferPeer
	refusal       string // why this node last refused it a transfer, since it last made progress
}

// Run notifies secondaries and checks their serials until ctx is done.
func (s *Server) Run(ctx context.Context) error {
	defer s.running.Wait()

	for prev := policy.NewState(); ; {
		changed := s.cfg.Changed()
		next := s.cfg.State(ctx)
		s.RecordState(next)
		s.syncWatches(ctx, prev, next)

		prev = next
		select {
		case <-changed:
		case <-ctx.Done():
			s.syncWatches(ctx, prev, policy.NewState())
			return nil
		}
	}
}

// syncWatches updates the watches for the change from prev to next.
func (s *Server) syncWatches(ctx context.Context, prev, next *policy.State) {
	keys := next.Editions.Touched(prev.Editions)
	if prev.ZoneTransfers.Sum() != next.ZoneTransfers.Sum() {
		for key := range next.Editions.Refs {
			keys = append(keys, key)
		}
	}

	for _, key := range keys {
		s.syncZoneWatches(ctx, next, dnszone.NameOfKey(key))
	}
}

// syncZoneWatches creates and removes the watches of a zone to match its secondaries, and schedules a NOTIFY if its
// serial changed.
func (s *Server) syncZoneWatches(ctx context.Context, state *policy.State, zone dnszone.Name) {
	version, transferred := edition.VersionOf(state, zone)
	secondaries := state.Secondaries(zone)
	defer s.reportSerial(zone)

	s.mu.Lock()
	defer s.mu.Unlock()

	old, watches := s.watches[zone], []*zoneWatch(nil)
	for _, secondary := range secondaries {
		var w *zoneWatch
		if i := slices.IndexFunc(old, func(w *zoneWatch) bool { return w.Secondary == secondary }); i >= 0 {
			w = old[i]
		} else {
			w = s.newWatch(ctx, zone, secondary)
		}

		if w.soa.Data == nil || w.wantSerial != version.Serial {
			w.scheduleNotify(version)
		}
		watches = append(watches, w)
	}

	for _, w := range old {
		if !slices.Contains(watches, w) {
			s.removeWatch(w)
		}
	}

	s.watches[zone] = watches
	if !transferred {
		delete(s.watches, zone)
		delete(s.sent, zone)
	}
}

// newWatch returns a watch of a zone at a secondary, starting the secondary's queue if necessary. The caller must hold
// s.mu.
func (s *Server) newWatch(ctx context.Context, zone dnszone.Name, to policy.Secondary) *zoneWatch {
	p := s.peers[to.Address]
	if p == nil {
		p = &peerQueue{wake: make(chan struct{}, 1)}
		ctx, p.stop = context.WithCancel(ctx)
		s.peers[to.Address] = p
		s.running.Go(func() { s.runQueue(ctx, p) })
	}

	p.zones++
	w := &zoneWatch{Secondary: to, peer: p, zone: zone, status: policy.TransferPeer{Address: to.Address.String()}}
	w.timer = time.AfterFunc(recheckInterval, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		w.enqueue()
	})
	return w
}

// removeWatch stops a watch, and its secondary's queue if it was the last. The caller must hold s.mu.
func (s *Server) removeWatch(w *zoneWatch) {
	w.removed = true
	w.timer.Stop()
	w.peer.zones--
	if w.peer.zones == 0 {
		w.peer.stop()
		delete(s.peers, w.Address)
	}
}

// scheduleNotify makes v the version that the secondary should have, and schedules a NOTIFY for it.
func (w *zoneWatch) scheduleNotify(v edition.Version) {
	w.wantSerial = v.Serial
	w.soa = v.SOA()
	w.catalog = v.Catalog
	w.retryDelay = minRetryDelay

	if w.status.BehindSince.IsZero() {
		w.status.BehindSince = time.Now().UTC()
	}
	if !w.notifyPending {
		w.notifyPending, w.queued = true, false
		w.timer.Reset(w.notifyDelay())
	}
}

// notifyDelay returns how long the next NOTIFY must wait to respect notifyInterval.
func (w *zoneWatch) notifyDelay() time.Duration {
	return max(0, time.Until(w.notifiedAt.Add(notifyInterval)))
}

// enqueue adds the watch to its secondary's urgent or routine queue, unless it is already queued or being polled.
func (w *zoneWatch) enqueue() {
	p := w.peer
	switch {
	case w.queued || w.polling:
		return
	case w.notifyPending && w.catalog: // first, because the secondary learns of new zones from it
		p.urgent = slices.Insert(p.urgent, 0, w)
	case w.notifyPending:
		p.urgent = append(p.urgent, w)
	default:
		p.routine = append(p.routine, w)
	}

	w.queued = true
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// dequeue removes and returns the next watch in a secondary's queues, or nil.
func (s *Server) dequeue(p *peerQueue) (w *zoneWatch, urgent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, queue := range []*[]*zoneWatch{&p.urgent, &p.routine} {
		for len(*queue) > 0 {
			w = (*queue)[0]
			*queue = (*queue)[1:]
			if w.queued && !w.removed {
				w.queued, w.polling = false, true
				return w, w.notifyPending
			}
		}
	}
	return nil, false
}

// runQueue polls the watches in a secondary's queues at a limited rate, until ctx is done.
func (s *Server) runQueue(ctx context.Context, p *peerQueue) {
	polls := make(chan struct{}, maxConcurrentPolls)
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()

	for ctx.Err() == nil {
		w, urgent := s.dequeue(p)
		if w == nil {
			select {
			case <-p.wake:
			case <-ctx.Done():
			}
			continue
		}

		polls <- struct{}{}
		s.running.Go(func() {
			defer func() { <-polls }()
			s.poll(ctx, w)
		})

		if !urgent {
			<-time.After(routinePollInterval)
		}
		<-tick.C
	}
}

// poll sends any pending NOTIFY, queries the secondary's serial, and schedules the next poll. A secondary that stays
// behind is notified again.
func (s *Server) poll(ctx context.Context, w *zoneWatch) {
	s.mu.Lock()
	announce := w.notifyPending
	want := w.wantSerial
	soa := w.soa
	mayNotify := w.notifyDelay() == 0
	w.notifyPending = false
	s.mu.Unlock()
	began := time.Now()
	var notifyErr error
	if announce {
		notifyErr = s.notify(ctx, w.Secondary, w.zone, soa)
	}
	serial, err := s.QuerySerial(ctx, w.Secondary, w.zone)
	again := !announce && mayNotify && (err != nil || dnszone.SerialAfter(want, serial))
	if again {
		notifyErr = s.notify(ctx, w.Secondary, w.zone, soa)
	}
	defer s.reportSerial(w.zone)

	s.mu.Lock()
	defer s.mu.Unlock()
	if announce || again {
		w.notifiedAt = began
	}
	w.recordPoll(serial, err, notifyErr)
	if err != nil && w.catalog && (announce || again) && notifyErr == nil { // most consumers refuse queries for a catalog
		w.status.Problem, w.status.BehindSince = "", time.Time{}
	}
	w.polling = false
	switch {
	case w.removed:
	case w.notifyPending:
		w.timer.Reset(w.notifyDelay())
	case w.status.BehindSince.IsZero():
		w.retryDelay = minRetryDelay
		w.timer.Reset(recheckInterval)
	default:
		w.timer.Reset(w.retryDelay)
		w.retryDelay = min(2*w.retryDelay, maxRetryDelay)
	}
}

// reportSerial passes the oldest serial of a zone's secondaries to Config.OnSerial, if it is known.
func (s *Server) reportSerial(zone dnszone.Name) {
	if serial, ok := s.oldestSerial(zone); ok && s.cfg.OnSerial != nil {
		s.cfg.OnSerial(zone, serial)
	}
}

// oldestSerial returns the oldest serial that a zone's secondaries have. ok is false if one has not told its own, or is
// ahead, so that its copy is not Meridian's.
func (s *Server) oldestSerial(zone dnszone.Name) (serial uint32, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, w := range s.watches[zone] {
		has := w.status.Serial
		if has == nil || dnszone.SerialAfter(*has, w.wantSerial) {
			return 0, false
		}
		if !ok || dnszone.SerialAfter(serial, *has) {
			serial, ok = *has, true
		}
	}
	return serial, ok
}

// recordPoll stores the result of a poll. A secondary that keeps advancing behind a busy zone does not accumulate lag.
func (w *zoneWatch) recordPoll(serial uint32, err, notifyErr error) {
	seen := &w.status
	advanced := err == nil && seen.Serial != nil && dnszone.SerialAfter(serial, *seen.Serial)
	seen.CheckedAt = time.Now().UTC()
	seen.Serial = nil
	seen.Problem = ""

	if err == nil {
		seen.Serial = &serial
	}
	if advanced || (err == nil && serial == w.wantSerial) {
		w.refusal = ""
	}
	if problem := cmp.Or(err, notifyErr); problem != nil {
		seen.Problem = problem.Error()
	}

	if err == nil && serial == w.wantSerial {
		if !seen.BehindSince.IsZero() {
			w.caughtUpAt = time.Now()
		}
		seen.BehindSince = time.Time{}
	} else if advanced || seen.BehindSince.IsZero() {
		seen.BehindSince = seen.CheckedAt
	}
}

package xfrout

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/edition"
)

// The rates and intervals at which each node contacts each secondary.
const (
	visitGap   = 2 * time.Millisecond  // between zones: 500 a second
	checkGap   = 10 * time.Millisecond // between checks and retries, which must not slow a secondary that is catching up
	maxVisits  = 128                   // zones that await a response
	notifyGap  = time.Second           // between the NOTIFYs of one zone
	firstRetry = time.Second           // doubles while the secondary is behind
	lastRetry  = time.Minute
	recheck    = 10 * time.Minute       // for a secondary that is up to date
	loadTime   = 200 * time.Millisecond // from the end of a transfer to the serial check
)

// peerQueue holds the zones that wait for a NOTIFY or serial check at one secondary. Server.mu guards it.
type peer struct {
	urgent, routine []*watch // new serials go before routine checks
	zones           int
	wake            chan struct{}
	stop            context.CancelFunc
}

// zoneWatch tracks one zone at one secondary: the serial it should have, and the last one seen. Server.mu guards it.
type watch struct {
	policy.Secondary
	peer    *peer
	zone    policy.Name
	catalog bool
	soa     policy.RRset
	want    uint32

	timer      *time.Timer // queues the watch
	queued     bool
	visiting   bool
	removed    bool
	announce   bool // no NOTIFY was sent for wantSerial yet
	notifiedAt time.Time
	retry      time.Duration
	seen       policy.TransferPeer
}

// Run notifies secondaries and checks their serials until ctx is done.
func (s *Server) Run(ctx context.Context) error {
	defer s.running.Wait()
	for was := policy.NewState(); ; {
		changed := s.cfg.Changed()
		is := s.cfg.State(ctx)
		s.Saw(is)
		s.follow(ctx, was, is)
		was = is
		select {
		case <-changed:
		case <-ctx.Done():
			s.follow(ctx, was, policy.NewState())
			return nil
		}
	}
}

// syncWatches updates the watches and withdrawals for the change from prev to next.
func (s *Server) follow(ctx context.Context, was, is *policy.State) {
	s.noteWithdrawals(was, is)
	keys := is.Editions.Touched(was.Editions)
	if was.ZoneTransfers.Sum() != is.ZoneTransfers.Sum() {
		for key := range is.Editions.Refs {
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		s.followZone(ctx, is, policy.NameOfKey(key))
	}
}

// syncZoneWatches creates and removes the watches of a zone to match its secondaries, and schedules a NOTIFY if its
// serial changed.
func (s *Server) followZone(ctx context.Context, state *policy.State, zone policy.Name) {
	version, transferred := edition.VersionOf(state, zone)
	secondaries := state.Secondaries(zone)
	s.mu.Lock()
	defer s.mu.Unlock()
	old, watches := s.watches[zone], []*watch(nil)
	for _, secondary := range secondaries {
		var w *watch
		if i := slices.IndexFunc(old, func(w *watch) bool { return w.Secondary == secondary }); i >= 0 {
			w = old[i]
		} else {
			w = s.newWatch(ctx, zone, secondary)
		}
		if w.soa.Data == nil || w.want != version.Serial {
			w.expect(version)
		}
		watches = append(watches, w)
	}
	for _, w := range old {
		if !slices.Contains(watches, w) {
			s.remove(w)
		}
	}
	s.watches[zone] = watches
	s.confirm(zone)
	if !transferred {
		delete(s.watches, zone)
		delete(s.sent, zone)
	}
}

// newWatch returns a watch of a zone at a secondary, starting the secondary's queue if necessary. The caller must hold
// s.mu.
func (s *Server) newWatch(ctx context.Context, zone policy.Name, to policy.Secondary) *watch {
	p := s.peers[to.Address]
	if p == nil {
		p = &peer{wake: make(chan struct{}, 1)}
		ctx, p.stop = context.WithCancel(ctx)
		s.peers[to.Address] = p
		s.running.Go(func() { s.pace(ctx, p) })
	}
	p.zones++
	w := &watch{Secondary: to, peer: p, zone: zone, seen: policy.TransferPeer{Address: to.Address.String()}}
	w.timer = time.AfterFunc(recheck, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		w.enqueue()
	})
	return w
}

// removeWatch stops a watch, and its secondary's queue if it was the last. The caller must hold s.mu.
func (s *Server) remove(w *watch) {
	w.removed = true
	w.timer.Stop()
	if w.peer.zones--; w.peer.zones == 0 {
		w.peer.stop()
		delete(s.peers, w.Address)
	}
}

// scheduleNotify makes v the version that the secondary should have, and schedules a NOTIFY for it.
func (w *watch) expect(v edition.Version) {
	w.want, w.soa, w.catalog, w.retry = v.Serial, v.SOA(), v.Catalog, firstRetry
	if w.seen.BehindSince.IsZero() {
		w.seen.BehindSince = time.Now().UTC()
	}
	if !w.announce {
		w.announce, w.queued = true, false
		w.timer.Reset(w.quiet())
	}
}

// notifyDelay returns how long the next NOTIFY must wait to respect notifyInterval.
func (w *watch) quiet() time.Duration { return max(0, time.Until(w.notifiedAt.Add(notifyGap))) }

// enqueue adds the watch to its secondary's urgent or routine queue, unless it is already queued or being polled.
func (w *watch) enqueue() {
	p := w.peer
	switch {
	case w.queued || w.visiting:
		return
	case w.announce && w.catalog: // first, because the secondary learns of new zones from it
		p.urgent = slices.Insert(p.urgent, 0, w)
	case w.announce:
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
func (s *Server) next(p *peer) (w *watch, urgent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, queue := range []*[]*watch{&p.urgent, &p.routine} {
		for len(*queue) > 0 {
			w = (*queue)[0]
			if *queue = (*queue)[1:]; w.queued && !w.removed {
				w.queued, w.visiting = false, true
				return w, w.announce
			}
		}
	}
	return nil, false
}

// runQueue polls the watches in a secondary's queues at a limited rate, until ctx is done.
func (s *Server) pace(ctx context.Context, p *peer) {
	visits := make(chan struct{}, maxVisits)
	tick := time.NewTicker(visitGap)
	defer tick.Stop()
	for ctx.Err() == nil {
		w, urgent := s.next(p)
		if w == nil {
			select {
			case <-p.wake:
			case <-ctx.Done():
			}
			continue
		}
		visits <- struct{}{}
		s.running.Go(func() {
			defer func() { <-visits }()
			s.visit(ctx, w)
		})
		if !urgent {
			<-time.After(checkGap)
		}
		<-tick.C
	}
}

// poll sends any pending NOTIFY, queries the secondary's serial, and schedules the next poll. A secondary that stays
// behind is notified again.
func (s *Server) visit(ctx context.Context, w *watch) {
	s.mu.Lock()
	announce, want, soa, mayNotify := w.announce, w.want, w.soa, w.quiet() == 0
	w.announce = false
	s.mu.Unlock()
	began := time.Now()
	var refusal error
	if announce {
		refusal = s.notify(ctx, w.Secondary, w.zone, soa)
	}
	serial, err := s.Serial(ctx, w.Secondary, w.zone)
	again := !announce && mayNotify && (err != nil || policy.SerialAfter(want, serial))
	if again {
		refusal = s.notify(ctx, w.Secondary, w.zone, soa)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if announce || again {
		w.notifiedAt = began
	}
	w.record(serial, err, refusal)
	s.confirm(w.zone)
	if err != nil && w.catalog && (announce || again) && refusal == nil { // most consumers refuse queries for a catalog
		w.seen.Problem, w.seen.BehindSince = "", time.Time{}
	}
	w.visiting = false
	switch {
	case w.removed:
	case w.announce:
		w.timer.Reset(w.quiet())
	case w.seen.BehindSince.IsZero():
		w.retry = firstRetry
		w.timer.Reset(recheck)
	default:
		w.timer.Reset(w.retry)
		w.retry = min(2*w.retry, lastRetry)
	}
}

// recordPoll stores the result of a poll. A secondary that keeps advancing behind a busy zone does not accumulate lag.
func (w *watch) record(serial uint32, err, refusal error) {
	seen := &w.seen
	advanced := err == nil && seen.Serial != nil && policy.SerialAfter(serial, *seen.Serial)
	seen.CheckedAt, seen.Serial, seen.Problem = time.Now().UTC(), nil, ""
	if err == nil {
		seen.Serial = &serial
	}
	if problem := cmp.Or(err, refusal); problem != nil {
		seen.Problem = problem.Error()
	}
	if err == nil && serial == w.want {
		seen.BehindSince = time.Time{}
	} else if advanced || seen.BehindSince.IsZero() {
		seen.BehindSince = seen.CheckedAt
	}
}

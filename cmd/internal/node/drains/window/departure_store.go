package window

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/raftstore"
)

// Departures are saved in windows.json, so that they survive a restart. The previous process may have died at any
// moment, so at startup:
//   - Endpoints that the journal's state serves count as served until they leave again.
//   - Departures in the file count as recorded.
//   - If the file is missing, damaged or older than the journal's state, departures may have been lost. Every endpoint
//     that the journal's state does not serve then counts as served until now, with its service's largest TTL. So do the
//     addresses and records that the audit log shows to have been replaced, and whatever secondaries were given.
//
// One case is missed: an endpoint that entered the answers less than minSaveInterval before the crash, by a change that
// neither the file nor the journal has, and that left again before this node returned.
const (
	minSaveInterval = 100 * time.Millisecond
	// saveDelayPerByte delays the next write of a large file, to at most 1 MB a second.
	saveDelayPerByte = time.Microsecond
)

// bootClock reads a clock that runs for as long as the machine does. If there is none, boot is "", and remaining times
// restart when the process does, which is never too short.
type bootClock func() (boot string, now time.Duration)

// Store saves a tracker's departures to disk, and restores them at startup.
type Store struct {
	tracker *tracker
	path    string
	clock   bootClock
	log     *slog.Logger
	wake    chan struct{}
	loaded  bool // the file existed and was intact
	noHosts bool // it was written by a release that kept no addresses
	reached policy.Position
	saved   int // the tracker's change count at the last synced write
	failed  bool

	// Reused by each save, which would otherwise leave megabytes of garbage.
	departed []fileEntry
	hosts    []hostEntry
}

// NewStore loads the file in dir into t. It sets a damaged file aside.
func NewStore(t *tracker, dir string, clock bootClock, log *slog.Logger) *Store {
	k := &Store{tracker: t, path: filepath.Join(dir, datadir.WindowFile), clock: clock, log: log, wake: make(chan struct{}, 1), hosts: []hostEntry{}}
	t.onChange = func() { timing.Wake(k.wake) }
	if err := k.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		_ = datadir.New(dir).SetAside(datadir.WindowFile, datadir.DamagedSuffix)
		log.Warn("cannot read the saved TTL windows; restarting them with the largest TTLs", "file", k.path, "error", err)
	}
	return k
}

// load reads the file into the tracker.
func (st *Store) load() error {
	data, err := os.ReadFile(st.path)
	if err != nil {
		return err
	}

	r, err := decodeFile(data)
	if err != nil {
		return err
	}

	t, now := st.tracker, st.tracker.now()
	boot, clock := st.clock()
	since, shown := time.Duration(0), max(0, now.Sub(r.Wall)) // the file's age: a safe value for expiry, and a likely one for display
	if boot != "" && boot == r.Boot && clock >= r.Clock {
		since = clock - r.Clock
		shown = since
	}

	ago := func(age time.Duration) time.Time {
		if age == 0 {
			return time.Time{}
		}
		return now.Add(-age - shown)
	}

	for _, e := range r.Departed {
		own := expiry{e.TTL, now.Add(e.ToGo - since)}
		if e.ToGo+e.Longer+time.Duration(policy.WindowSlack) <= 0 { // it had closed, and must keep its time after a reboot
			own.until = now.Add(e.ToGo - shown)
		}

		t.list = append(t.list, Departure{
			service: e.Service, endpoint: e.Endpoint, cause: e.Cause, by: e.By, hosts: e.Hosts, index: e.Index, decided: e.Decided,
			applied: ago(e.Applied), leftAt: now.Add(-e.Left - shown), lastAnswer: ago(e.Last), stillServed: e.Stays,
			returnedAt: ago(e.Returned), savedTo: e.SavedTo, expiry: own, window: expiry{max(e.TTL, e.WindowTTL), own.until.Add(e.Longer)},
		})
	}

	for _, e := range r.Hosts {
		o := origin{host: e.Host, endpoint: e.Endpoint, record: e.Record, zone: e.Zone, secondary: e.Secondary}
		if e.Awaits != "" {
			t.hosts.await(e.Awaits, o, withdrawal{e.Serial, e.TTL, e.Index})
		} else {
			o.index = e.Index
			t.hosts.stop(o, expiry{e.TTL, now.Add(e.ToGo - since)})
		}
	}

	if r.DroppedTo > 0 {
		t.hosts.lose(expiry{r.Dropped, now.Add(r.DroppedTo - since)})
	}

	st.noHosts = r.Hosts == nil
	st.loaded, st.reached = true, policy.Position{Epoch: r.Epoch, Index: r.Index}
	return nil
}

// accountForRestart accounts for departures that the previous process may have failed to save. journalled is the
// journal's state, and now is its snapshot, or nil if it did not compile.
func (st *Store) accountForRestart(journalled *policy.State, now *snapshot.Snapshot) {
	if journalled == nil {
		return
	}

	t := st.tracker
	t.mu.Lock()
	defer t.mu.Unlock()

	complete := now != nil && st.loaded && !st.reached.Before(journalled.Position())
	if !complete {
		t.assumeServedSince(st.reached.Index, journalled, now)
	}

	switch {
	case st.noHosts:
		t.assumeHosts(journalled)
		t.assumeEditedServed(journalled, 0)
	case !complete:
		t.assumeEditedServed(journalled, st.reached.Index)
		t.watchedTo = st.reached.Index
	default:
		t.transferred = journalled
	}
}

// accountForLostState accounts for a node that has served before, but started without a state. Nothing tells what it
// served, so that may have been any endpoint of its first snapshot.
func (st *Store) accountForLostState(first *snapshot.Snapshot) {
	if st.reached.Index == 0 {
		return
	}

	st.tracker.mu.Lock()
	defer st.tracker.mu.Unlock()
	st.tracker.assumeAllServed(first.State, first)
}

// Run saves the file whenever the tracker changes, and once more when ctx is done.
func (st *Store) Run(ctx context.Context) error {
	pace := time.NewTicker(minSaveInterval)
	defer pace.Stop()

	for {
		select {
		case <-ctx.Done():
			st.save()
			return nil
		case <-st.wake:
		}

		pace.Reset(max(minSaveInterval, time.Duration(st.save())*saveDelayPerByte))
		select {
		case <-ctx.Done():
			st.save()
			return nil
		case <-pace.C:
		}
	}
}

// save writes the file and returns its size. It syncs only if there are new departures: losing a newer position merely
// makes the next start more cautious.
func (st *Store) save() int64 {
	r, entries := st.contents()
	size, err := writeFile(st.path, atomicfile.Options{Durable: entries != st.saved}, r)
	if err == nil {
		st.saved, st.failed = entries, false
		return size
	}
	if !st.failed {
		st.log.Error("cannot save the TTL windows; they will start over after a restart", "file", st.path, "error", err)
	}

	st.failed = true
	return size
}

// contents returns the file's content and the tracker's change count.
func (st *Store) contents() (r fileContents, entries int) {
	t := st.tracker

	t.mu.Lock()
	defer t.mu.Unlock()

	now := t.now()
	st.departed = slices.Grow(st.departed[:0], len(t.list))[:len(t.list)]
	r = fileContents{Wall: now.Round(0), Epoch: t.at.Epoch, Index: t.at.Index, Departed: st.departed}
	r.Boot, r.Clock = st.clock()

	age := func(at time.Time) time.Duration {
		if at.IsZero() {
			return 0
		}
		return max(1, now.Sub(at))
	}

	for i, e := range t.list {
		r.Departed[i] = fileEntry{
			Service: e.service, Endpoint: e.endpoint, Cause: e.cause, By: e.by, Hosts: e.hosts, Index: e.index, Decided: e.decided,
			Applied: age(e.applied), Left: now.Sub(e.leftAt), Last: age(e.lastAnswer), TTL: e.ttl, ToGo: e.until.Sub(now), Stays: e.stillServed,
			Returned: age(e.returnedAt), SavedTo: e.savedTo,
		}
		if e.window.until.After(e.until) {
			r.Departed[i].WindowTTL, r.Departed[i].Longer = e.window.ttl, e.window.until.Sub(e.until)
		}
	}

	st.hosts = t.hosts.appendEntries(st.hosts[:0], now)
	r.Hosts = st.hosts

	if lost := t.hosts.lost; lost.until.After(now) {
		r.Dropped, r.DroppedTo = lost.ttl, lost.until.Sub(now)
	}
	return r, t.changes + t.hosts.changes
}

// appendEntries appends the entries that can still hold a window open.
func (l *hostLog) appendEntries(list []hostEntry, now time.Time) []hostEntry {
	entry := func(o origin, ttl uint32) hostEntry {
		return hostEntry{Host: o.host, Endpoint: o.endpoint, Record: o.record, Zone: o.zone, Secondary: o.secondary, TTL: ttl, Index: o.index}
	}

	for o, cached := range l.stopped {
		if cached.isOpen(now) || o.zone != "" {
			e := entry(o, cached.ttl)
			e.ToGo = cached.until.Sub(now)
			list = append(list, e)
		}
	}

	for zone, waiting := range l.waiting {
		for o, w := range waiting {
			e := entry(o, w.ttl)
			e.Awaits, e.Serial, e.Index = zone, w.serial, w.index
			list = append(list, e)
		}
	}
	return list
}

// MachineClock returns the machine's boot ID and uptime, which continue from one process to the next.
func MachineClock() (boot string, now time.Duration) { return raftstore.BootID(), raftstore.Uptime() }

package node

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// Departures are saved in windows.json, so that they survive a restart. The previous process may have died at any
// moment, so at startup:
//   - Endpoints that the journal's state serves count as served until they leave again.
//   - Departures in the file count as recorded.
//   - If the file is missing, damaged or older than the journal's state, departures may have been lost. Every endpoint
//     that the journal's state does not serve then counts as served until now, with its service's largest TTL.
//
// One case is missed: an endpoint that entered the answers less than windowFileEvery before the crash, by a change that
// neither the file nor the journal has, and that left again before this node returned.
const (
	windowFileEvery = 100 * time.Millisecond
	// windowFilePerByte delays the next write of a large file, to at most 1 MB a second.
	windowFilePerByte = time.Microsecond
)

// bootClock reads a clock that runs for as long as the machine does. If there is none, boot is "", and remaining times
// restart when the process does, which is never too short.
type bootClock func() (boot string, now time.Duration)

// windowRecord is the JSON content of the file, which follows the checksum line.
type windowRecord struct {
	Boot      string        `json:"boot,omitempty"`
	Clock     time.Duration `json:"clock"` // time since boot, in nanoseconds
	Wall      time.Time     `json:"wall"`
	Epoch     uint64        `json:"epoch"`
	Index     uint64        `json:"index"` // of the published state
	Departed  []windowEntry `json:"departed"`
	DroppedTo time.Duration `json:"droppedToGo,omitempty"`
	Dropped   uint32        `json:"droppedTTL,omitempty"`
}

// windowEntry is one departure in the file.
type windowEntry struct {
	Service  string        `json:"service"`
	Endpoint string        `json:"endpoint"`
	Cause    string        `json:"cause,omitempty"`
	By       string        `json:"by,omitempty"`
	Index    uint64        `json:"index"`
	Decided  int64         `json:"decided,omitempty"`
	Applied  time.Duration `json:"applied,omitempty"` // like the next two, an age in nanoseconds; 0 if unknown
	Left     time.Duration `json:"left"`
	Last     time.Duration `json:"last,omitempty"`
	TTL      uint32        `json:"ttl"`
	ToGo     time.Duration `json:"toGo"` // negative if the window has closed
	Stays    bool          `json:"stays,omitempty"`
}

// windowKeeper saves a tracker's departures to disk, and restores them at startup.
type windowKeeper struct {
	tracker *tracker
	path    string
	clock   bootClock
	log     *slog.Logger
	wake    chan struct{}
	read    bool // the file existed and was intact
	reached policy.Position
	saved   int // the tracker's change count at the last synced write
	failed  bool

	// Reused by each save, which would otherwise leave megabytes of garbage.
	departed []windowEntry
	text     bytes.Buffer
}

// newWindowKeeper loads the file in dir into t. It sets a damaged file aside.
func newWindowKeeper(t *tracker, dir string, clock bootClock, log *slog.Logger) *windowKeeper {
	k := &windowKeeper{tracker: t, path: filepath.Join(dir, windowFile), clock: clock, log: log, wake: make(chan struct{}, 1)}
	t.ring = func() { ring(k.wake) }
	if err := k.load(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		_ = newKeeper(dir).setAside(windowFile, damagedSuffix)
		log.Warn("cannot read the saved TTL windows; restarting them with the largest TTLs", "file", k.path, "error", err)
	}
	return k
}

// load reads the file into the tracker.
func (k *windowKeeper) load() error {
	data, err := os.ReadFile(k.path)
	if err != nil {
		return err
	}
	r, err := readWindows(data)
	if err != nil {
		return err
	}
	t, now := k.tracker, k.tracker.now()
	boot, clock := k.clock()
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
		t.list = append(t.list, departed{
			service: e.Service, endpoint: e.Endpoint, cause: e.Cause, by: e.By, index: e.Index, decided: e.Decided,
			applied: ago(e.Applied), left: now.Add(-e.Left - shown), last: ago(e.Last), ttl: e.TTL, until: now.Add(e.ToGo - since), stays: e.Stays,
		})
	}
	t.dropped = departed{ttl: r.Dropped, until: now.Add(r.DroppedTo - since)}
	k.read, k.reached = true, policy.Position{Epoch: r.Epoch, Index: r.Index}
	return nil
}

// begin accounts for departures that the previous process may have failed to save. journalled is the journal's state,
// and now is its snapshot, or nil if it did not compile.
func (k *windowKeeper) begin(journalled *policy.State, now *snapshot.Snapshot) {
	k.tracker.mu.Lock()
	defer k.tracker.mu.Unlock()
	if journalled == nil {
		return
	}
	if now != nil && k.read && !k.reached.Before(journalled.Position()) {
		return
	}
	k.tracker.cover(journalled, now)
}

// Run saves the file whenever the tracker changes, and once more when ctx is done.
func (k *windowKeeper) Run(ctx context.Context) error {
	pace := time.NewTicker(windowFileEvery)
	defer pace.Stop()
	for {
		select {
		case <-ctx.Done():
			k.save()
			return nil
		case <-k.wake:
		}
		pace.Reset(max(windowFileEvery, time.Duration(k.save())*windowFilePerByte))
		select {
		case <-ctx.Done():
			k.save()
			return nil
		case <-pace.C:
		}
	}
}

// save writes the file and returns its size. It syncs only if there are new departures: losing a newer position merely
// makes the next start more cautious.
func (k *windowKeeper) save() int {
	r, entries := k.record()
	data := k.encode(r)
	err := replaceFile(k.path, data, entries != k.saved)
	if err == nil {
		k.saved, k.failed = entries, false
		return len(data)
	}
	if !k.failed {
		k.log.Error("cannot save the TTL windows; they will start over after a restart", "file", k.path, "error", err)
	}
	k.failed = true
	return len(data)
}

// record returns the file's content and the tracker's change count.
func (k *windowKeeper) record() (r windowRecord, entries int) {
	t := k.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now()
	k.departed = slices.Grow(k.departed[:0], len(t.list))[:len(t.list)]
	r = windowRecord{Wall: now.Round(0), Epoch: t.at.Epoch, Index: t.at.Index, Departed: k.departed}
	r.Boot, r.Clock = k.clock()
	age := func(at time.Time) time.Duration {
		if at.IsZero() {
			return 0
		}
		return max(1, now.Sub(at))
	}
	for i, e := range t.list {
		r.Departed[i] = windowEntry{
			Service: e.service, Endpoint: e.endpoint, Cause: e.cause, By: e.by, Index: e.index, Decided: e.decided,
			Applied: age(e.applied), Left: now.Sub(e.left), Last: age(e.last), TTL: e.ttl, ToGo: e.until.Sub(now), Stays: e.stays,
		}
	}
	if t.dropped.until.After(now) {
		r.Dropped, r.DroppedTo = t.dropped.ttl, t.dropped.until.Sub(now)
	}
	return r, t.entries
}

// windowHead is the length of the checksum line.
const windowHead = 9

// encode returns the file's content, which is valid until the next call.
func (k *windowKeeper) encode(r windowRecord) []byte {
	k.text.Reset()
	k.text.Write(make([]byte, windowHead))
	_ = json.NewEncoder(&k.text).Encode(r) // numbers and strings always encode
	data := k.text.Bytes()
	copy(data, fmt.Sprintf("%08x\n", crc32.ChecksumIEEE(data[windowHead:len(data)-1])))
	return data
}

// readWindows verifies the file's checksum and decodes it.
func readWindows(data []byte) (r windowRecord, err error) {
	if len(data) < windowHead+1 {
		return r, errors.New("it is truncated")
	}
	sum, err := strconv.ParseUint(string(data[:windowHead-1]), 16, 32)
	body := data[windowHead : len(data)-1]
	if err != nil || crc32.ChecksumIEEE(body) != uint32(sum) {
		return r, errors.New("it fails its checksum")
	}
	return r, json.Unmarshal(body, &r)
}

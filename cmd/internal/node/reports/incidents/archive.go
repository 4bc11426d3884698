package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
)

const (
	// maxSegments limits the segments with one node's periods, so that more voters do not shorten the history. maxBytes
	// limits the whole archive.
	maxSegments = 10_000
	maxBytes    = 16 << 20
	// evictionGrace is how long after its end a segment is neither evicted nor counted against the limits. That leaves
	// time to write the report of its incident.
	evictionGrace = 5 * minute
)

// An archive holds the segments of all nodes. It is safe for concurrent use.
type archive struct {
	run uint64 // random; tells peers that the arrival numbers have started again after a restart

	merging sync.Mutex // admits one merge at a time, and guards merged

	mu        sync.Mutex
	ownName   string               // the name of this node's head segment
	segments  map[string]*segment  // by name
	arrivals  map[string]int       // by name, a number that grows with each segment added
	latest    int                  // the highest number in arrivals
	unsaved   map[string]bool      // the names of the segments that must be written or removed
	forgotten int64                // the time up to which periods may have been evicted, on any node
	until     map[string]int64     // by head, its node's last observation, up to which the head still held
	peers     map[string]peerState // by member ID
	contacts  []contact            // the peers that this node has lost, oldest first
	changes   int                  // how many changes since the last merge affect the story
	merged    *story               // the result of the last merge
}

// A peerState says how far a peer's segments have been copied.
type peerState struct {
	Run    uint64 `json:"run,omitempty"`    // the peer's archive.run
	Number int    `json:"number,omitempty"` // the peer's archive.latest
	Head   string `json:"head,omitempty"`   // the name of its head; "" unless it answers and is recording
}

// newArchive returns an empty archive. The name of the head is random, so that a node that replaces another does not
// overwrite its history. Recorder.resume restores the name of an earlier run.
func newArchive() *archive {
	run := rand.Uint64()
	return &archive{
		run:      run,
		ownName:  fmt.Sprintf("%x", run),
		segments: map[string]*segment{},
		arrivals: map[string]int{},
		unsaved:  map[string]bool{},
		until:    map[string]int64{},
		peers:    map[string]peerState{},
	}
}

// ownHead returns this node's head segment, or an empty one before the first is stored.
func (a *archive) ownHead() *segment {
	a.mu.Lock()
	defer a.mu.Unlock()
	return cmp.Or(a.segments[a.ownName], &segment{Name: a.ownName, Head: &head{}})
}

// forgottenUpTo returns the time up to which periods may have been evicted.
func (a *archive) forgottenUpTo() int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.forgotten
}

// observed records that this node's head was still accurate at an observation. The first call makes the head live.
func (a *archive) observed(at int64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.until[a.ownName] == 0 {
		a.changes++
	}
	a.until[a.ownName] = at
}

// isLive reports whether the node of the named head is known to be recording, so that its open periods still last. The
// caller must hold a.mu.
func (a *archive) isLive(name string) bool {
	for _, peer := range a.peers {
		if peer.Head == name {
			return true
		}
	}
	return name == a.ownName && a.until[name] != 0
}

// add adds segments, except those that the archive already has in the same or a newer version.
func (a *archive) add(segments ...*segment) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, seg := range segments {
		old := a.segments[seg.Name]
		if old != nil && old.Version >= seg.Version {
			continue
		}
		// A live head that only extends its periods does not change the story, in which they last forever anyway.
		if old == nil || seg.Head == nil || seg.Head.Changed > old.Version || !a.isLive(seg.Name) {
			a.changes++
		}
		if seg.Head != nil {
			a.forgotten = max(a.forgotten, seg.Head.Forgotten)
		}

		a.latest++
		a.segments[seg.Name] = seg
		a.arrivals[seg.Name] = a.latest
		a.unsaved[seg.Name] = true
	}
}

// evict drops the segments that are older than history.Retention, unless they have the start of a failure that lasted
// longer. If the rest exceed the limits, it drops the mildest, and among equally mild ones the oldest. It keeps this node's
// head, and does nothing unless a segment has changed since the last save.
func (a *archive) evict(now int64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if len(a.unsaved) == 0 {
		return
	}

	cutoff := now - int64(history.Retention)
	lasting := a.verdictsAcross(cutoff)
	lasted := func(p *period) bool { return p.Kind == kindFailure && lasting[p.Since] }

	size, counts := 0, map[string]int{}
	byWorth := func(x, y *segment) int { return cmp.Or(cmp.Compare(y.gravity, x.gravity), cmp.Compare(y.end, x.end)) }
	for _, seg := range slices.SortedFunc(maps.Values(a.segments), byWorth) {
		if seg.Name == a.ownName || max(now-seg.end, seg.end-now) < evictionGrace {
			continue
		}

		if seg.end >= cutoff || slices.ContainsFunc(seg.Periods, lasted) {
			size += seg.size
			if seg.Actions == nil {
				counts[seg.Node]++
			}
			if size <= maxBytes && (seg.Actions != nil || counts[seg.Node] <= maxSegments) {
				continue
			}
			a.forgotten = max(a.forgotten, min(now, seg.end))
		}

		delete(a.segments, seg.Name)
		delete(a.arrivals, seg.Name)
		a.unsaved[seg.Name] = true
		a.changes++
	}
}

// verdictsAcross returns the times of the verdicts whose failures began before a time and lasted beyond it. Restarts
// divide such a failure into several periods. The caller must hold a.mu.
func (a *archive) verdictsAcross(at int64) map[int64]bool {
	found := map[int64]bool{}
	for _, seg := range a.segments {
		for _, p := range seg.Periods {
			if p.Kind == kindFailure && p.Since != 0 && p.Since < at && min(p.To, seg.end) >= at {
				found[p.Since] = true
			}
		}
	}
	return found
}

// version returns the version of the named segment, or 0.
func (a *archive) version(name string) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()

	if seg := a.segments[name]; seg != nil {
		return seg.Version
	}
	return 0
}

// takeUnsaved returns, by name, the segments that have changed since the last call. An evicted segment has the value
// nil.
func (a *archive) takeUnsaved() map[string]*segment {
	a.mu.Lock()
	defer a.mu.Unlock()

	changed := map[string]*segment{}
	for name := range a.unsaved {
		changed[name] = a.segments[name]
	}
	clear(a.unsaved)
	return changed
}

// markUnsaved makes takeUnsaved return some segments again, after they could not be written.
func (a *archive) markUnsaved(segments map[string]*segment) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for name := range segments {
		a.unsaved[name] = true
	}
}

// story returns the merged history, and merges again only if the archive has changed. The caller must not modify the
// result.
func (a *archive) story() *story {
	a.merging.Lock()
	defer a.merging.Unlock()

	a.mu.Lock()
	if a.merged != nil && a.changes == 0 {
		a.mu.Unlock()
		return a.merged
	}

	segments := slices.Collect(maps.Values(a.segments))
	until := maps.Clone(a.until)
	for name := range until {
		if a.isLive(name) {
			until[name] = forever
		}
	}

	a.changes = 0
	a.mu.Unlock()

	a.merged = merge(segments, until)
	return a.merged
}

// lacks returns the names of the segments that the archive does not have, or has only in older versions than the given
// ones.
func (a *archive) lacks(versions map[string]int64) (names []string) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for name, version := range versions {
		if seg := a.segments[name]; seg == nil || seg.Version < version {
			names = append(names, name)
		}
	}
	return names
}

// peer returns how far the segments of a member have been copied.
func (a *archive) peer(id string) peerState {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.peers[id]
}

// observedBy returns the time of a member's last observation, or 0 unless the member answers and is recording.
func (a *archive) observedBy(id string) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.until[a.peers[id].Head]
}

// setPeer records that the archive has all of a peer's segments, and that the peer last observed at until. If the peer
// has restarted or stopped recording, setPeer also notes a contact.
func (a *archive) setPeer(id string, state peerState, until int64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if old := a.peers[id]; old.Run != state.Run || old.Head != state.Head {
		a.addContact(old.Head)
	}
	if a.peers[id].Head != state.Head {
		a.changes++
	}
	if state.Head != "" {
		a.until[state.Head] = until
	}
	a.peers[id] = state
}

// addContact notes the last observation of the peer with the named head, which has stopped or fallen silent. The caller
// must hold a.mu.
func (a *archive) addContact(head string) {
	if seg := a.segments[head]; seg != nil {
		a.contacts = append(a.contacts, contact{seg.Node, a.until[head]})
		a.contacts = a.contacts[max(0, len(a.contacts)-maxContacts):]
	}
}

// lastContacts returns a copy of the contacts, for this node's head.
func (a *archive) lastContacts() []contact {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.contacts)
}

// keepLive keeps only the heads of the reached peers live. The open periods of any other peer end at its last known
// observation, until it answers again.
func (a *archive) keepLive(reached map[string]bool) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for id, state := range a.peers {
		if !reached[id] && state.Head != "" {
			a.addContact(state.Head)
			state.Head = ""
			a.peers[id] = state
			a.changes++
		}
	}
}

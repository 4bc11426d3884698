package incidents

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
)

const (
	maxSegments = 10_000
	maxBytes    = 16 << 20
	// evictionGrace is for how long a segment neither counts against the limits nor is evicted, so that its report can be written.
	evictionGrace = 5 * minute
)

// An archive holds the segments of all nodes. It is safe for concurrent use.
type archive struct {
	run uint64 // tells this process's numbers from those of earlier ones

	merging sync.Mutex // admits one merge at a time

	mu        sync.Mutex
	ownName   string // the name of this node's head
	segments  map[string]*segment
	arrivals  map[string]int // in order of arrival
	latest    int
	unsaved   map[string]bool
	forgotten int64
	until     map[string]int64     // by head, the latest observation that is known to have changed nothing
	peers     map[string]peerState // by member
	contacts  []contact
	changes   int // counts what affects the story
	merged    *story
}

// A peerState says how far a peer's segments have been copied.
type peerState struct {
	Run    uint64 `json:"run,omitempty"`
	Number int    `json:"number,omitempty"`
	Head   string `json:"head,omitempty"` // its name, while the peer answers and records
}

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

// ownHead returns this node's head, which is empty at first.
func (a *archive) ownHead() *segment {
	a.mu.Lock()
	defer a.mu.Unlock()
	return cmp.Or(a.segments[a.ownName], &segment{Name: a.ownName, Head: &head{}})
}

func (a *archive) forgottenUpTo() int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.forgotten
}

// observed records that this node's head still held at a time.
func (a *archive) observed(at int64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.until[a.ownName] == 0 {
		a.changes++
	}
	a.until[a.ownName] = at
}

// isLive reports whether the open periods of a head still last. The caller must hold a.mu.
func (a *archive) isLive(name string) bool {
	for _, peer := range a.peers {
		if peer.Head == name {
			return true
		}
	}
	return name == a.ownName && a.until[name] != 0
}

// add adds the segments that are new, or newer.
func (a *archive) add(segments ...*segment) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, seg := range segments {
		old := a.segments[seg.Name]
		if old != nil && old.Version >= seg.Version {
			continue
		}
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

// evict drops the segments that are too old. If the rest exceed the limits, it drops the mildest, oldest first.
func (a *archive) evict(now int64) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if len(a.unsaved) == 0 {
		return
	}

	var count, size int
	byWorth := func(x, y *segment) int { return cmp.Or(cmp.Compare(y.gravity, x.gravity), cmp.Compare(y.end, x.end)) }
	for _, seg := range slices.SortedFunc(maps.Values(a.segments), byWorth) {
		if seg.Name == a.ownName || max(now-seg.end, seg.end-now) < evictionGrace {
			continue
		}

		if now-seg.end <= int64(history.Retention) {
			count++
			size += seg.size
			if count <= maxSegments && size <= maxBytes {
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

// takeUnsaved returns the segments that have changed since the last call, by name. Evicted ones are nil.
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

// markUnsaved gives back segments from takeUnsaved that could not be written.
func (a *archive) markUnsaved(segments map[string]*segment) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for name := range segments {
		a.unsaved[name] = true
	}
}

// story returns the merged history. The caller must not modify it.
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

// lacks returns the names of the segments that the archive does not have in the given versions.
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

func (a *archive) peer(id string) peerState {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.peers[id]
}

// observedBy returns the last observation of a peer that answers and records, or 0.
func (a *archive) observedBy(id string) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.until[a.peers[id].Head]
}

// setPeer records that the archive has all of a peer's segments, up to its observation at until.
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

// addContact notes the last observation of a peer that has stopped or fallen silent. The caller must hold a.mu.
func (a *archive) addContact(head string) {
	if seg := a.segments[head]; seg != nil {
		a.contacts = append(a.contacts, contact{seg.Node, a.until[head]})
		a.contacts = a.contacts[max(0, len(a.contacts)-maxContacts):]
	}
}

func (a *archive) lastContacts() []contact {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.contacts)
}

// keepLive ends the open periods of the peers that were not reached, until they answer again.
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

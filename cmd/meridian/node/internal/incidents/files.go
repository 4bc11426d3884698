package incidents

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
)

const (
	// saveInterval is how often a node renews its head while only its time changes.
	saveInterval = minute
	headFile     = "head"
)

// path returns the path of a file in the directory of the segments.
func (r *Recorder) path(name string) string { return filepath.Join(r.Dir, "periods", name) }

// fileName returns the file of a segment other than the node's own head. Names come from other nodes, so it is a hash.
func fileName(segment string) string {
	return fmt.Sprintf("%.12x.json.gz", sha256.Sum256([]byte(segment)))
}

// load reads the segments of earlier runs. It removes files that a crash has left incomplete.
func (r *Recorder) load() {
	r.logFailure(os.MkdirAll(r.path(""), 0o700))
	files, err := os.ReadDir(r.path(""))
	r.logFailure(err)

	var own *segment
	for _, file := range files {
		path := r.path(file.Name())
		data, err := os.ReadFile(path)
		if err != nil {
			r.logFailure(err)
			continue
		}

		switch seg, err := decodeSegment(data); {
		case err == nil && file.Name() == headFile && seg.Head != nil:
			own = seg
		case err == nil && file.Name() == fileName(seg.Name):
			r.archive.add(seg)
		default:
			r.Log.Warn("removing a damaged file of the history", "file", path)
			r.logFailure(os.Remove(path))
		}
	}

	r.archive.takeUnsaved()
	if own != nil {
		r.resume(own)
	} else {
		r.loadEarlier()
	}
	r.loadRecords()
}

// resume continues from the head of the previous run, whose open periods end where they were last seen.
func (r *Recorder) resume(old *segment) {
	t := &r.tracker
	t.watches = slices.Clone(old.Head.Watches)
	t.booting = map[string]bool{}
	for _, id := range old.Head.Booting {
		t.booting[id] = true
	}

	maps.Copy(r.asked, old.Head.Asked)
	r.ahead.Store(old.Head.Ahead)
	r.earlier = old.Head.Earlier

	for _, p := range old.Periods {
		p.To = max(old.Head.Until, p.From+1)
		p.Cut = true
		for _, target := range p.Targets {
			t.interrupted[target] = true
		}
	}

	r.archive.mu.Lock()
	r.archive.ownName = old.Name
	r.archive.contacts = slices.Clone(old.Head.Contacts)
	r.archive.mu.Unlock()

	next := &segment{Name: old.Name, Node: old.Node, Version: old.Version + 1, Head: old.Head}
	r.archive.add(append(closedSegments(next, old.Periods), next.seal())...)
}

// save writes the segments that have changed, and removes those that exceed the limits.
func (r *Recorder) save() {
	own := r.archive.ownHead()
	if r.Current() { // otherwise the clock may be wrong
		r.archive.evict(r.now())
	}

	write := func(file string, seg *segment) error {
		return atomicfile.WriteBytes(r.path(file), atomicfile.Options{Durable: seg.Node == r.Node}, seg.data)
	}

	var err error
	changed := r.archive.takeUnsaved()
	for name, seg := range changed {
		if seg == nil {
			r.logFailure(os.RemoveAll(r.path(fileName(name))))
		} else if name != own.Name && err == nil {
			err = write(fileName(name), seg)
		}
		if seg == nil || (name != own.Name && err == nil) {
			delete(changed, name)
		}
	}
	if seg := changed[own.Name]; seg != nil && err == nil { // last, because it lacks the periods that the others have closed
		err = write(headFile, seg)
	}

	if err != nil {
		r.logFailure(err)
		r.archive.markUnsaved(changed)
	}
}

package incidents

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
)

const (
	// saveInterval is the longest time for which a node keeps its head segment unrenewed while nothing changes.
	saveInterval = minute
	// headFile is the file of this node's own head segment.
	headFile = "head"
)

// path returns the path of a file in the directory of the segments.
func (r *Recorder) path(name string) string { return filepath.Join(r.Dir, "periods", name) }

// fileName returns the name of the file for a segment other than this node's head. It is a hash, because the names of
// segments come from other nodes and are not safe in a path.
func fileName(segment string) string {
	return fmt.Sprintf("%.12x.json.gz", sha256.Sum256([]byte(segment)))
}

// load reads the segments of earlier runs, and the records of release 0.5.0. It removes damaged files, such as those
// that a crash has left incomplete.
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

	// What has just been read need not be written again.
	r.archive.takeUnsaved()
	if own != nil {
		r.resume(own)
	} else {
		r.loadEarlier()
	}
	r.loadRecords()
}

// resume continues from the head segment of the previous run. The periods that were open then are closed at that run's
// last stored observation and marked as cut, because the node cannot know how long they lasted.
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

// save evicts segments, and brings the files in line with the archive. After a failed write, the next call tries again.
// Only this node's own segments are synced to disk, because the others can be copied again.
func (r *Recorder) save() {
	own := r.archive.ownHead()
	if r.Current() { // the clock of a node that is behind may be wrong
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
	// Write the head last. It no longer has the periods that were just closed, so a crash would lose those unless their
	// segments are already on disk.
	if seg := changed[own.Name]; seg != nil && err == nil {
		err = write(headFile, seg)
	}

	if err != nil {
		r.logFailure(err)
		r.archive.markUnsaved(changed)
	}
}

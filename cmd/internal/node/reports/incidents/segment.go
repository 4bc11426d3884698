package incidents

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"unique"

	"github.com/meridian-gtm/meridian/policy/views/assess"
)

// maxSegmentText limits the uncompressed JSON of a segment that is read, in bytes.
const maxSegmentText = 64 << 20

// A segment is the unit in which periods are stored, copied and evicted. Each is one file, and is never modified once
// it is sealed.
//
// Each node has one head segment, which has a Head and the node's open periods. The node replaces it with newer
// versions under the same name. It does the same with the actions of each incident. All other segments hold closed
// periods.
type segment struct {
	Name    string    `json:"name"`    // unique in the cluster
	Node    string    `json:"node"`    // the node that recorded the periods
	Version int64     `json:"version"` // a higher version replaces a lower one
	Periods []*period `json:"periods,omitempty"`
	Head    *head     `json:"head,omitempty"` // nil unless this is a head segment

	Actions *actionLog `json:"actions,omitempty"` // of one incident, in place of periods

	data    []byte // the compressed JSON, as it is stored and copied
	size    int    // how much the segment counts against maxBytes
	end     int64  // when its last period ended; for a head, the last observation
	gravity int    // the gravity of its worst period, which decides what is evicted first
}

// A head is the part of a head segment that is not periods. It says when the node was recording, and holds what the
// node needs after a restart.
type head struct {
	Watches   []watch `json:"watches"`
	Until     int64   `json:"until"`               // the time of the last observation
	Changed   int64   `json:"changed"`             // the last version that did more than extend the periods
	Forgotten int64   `json:"forgotten,omitempty"` // the time up to which periods may have been evicted
	Earlier   spans   `json:"earlier,omitempty"`   // when the node was last up to date under release 0.5.0

	Contacts []contact `json:"contacts,omitempty"` // the peers that the node has lost, oldest first

	// These fields preserve Recorder.ahead, tracker.booting and Recorder.asked across a restart.
	Ahead   int64            `json:"ahead,omitempty"`
	Booting []string         `json:"booting,omitempty"`
	Asked   map[string]int64 `json:"asked,omitempty"`
}

// closedSegments returns sealed segments for closed periods, named after the head segment h and its version. Routine
// periods, in which every service stayed up, go into a separate segment from the others. They can then be evicted
// without losing the record of a fallback or an outage.
func closedSegments(h *segment, periods []*period) (list []*segment) {
	groups := map[string][]*period{}
	for _, p := range periods {
		key := "routine"
		if gravity(p.State) > 0 {
			key = "grave"
		}
		groups[key] = append(groups[key], p)
	}

	for key, group := range groups {
		one := &segment{Name: fmt.Sprint(h.Name, "-", h.Version, "-", key), Node: h.Node, Version: 1, Periods: group}
		list = append(list, one.seal())
	}
	return list
}

// compressors holds gzip writers for reuse, because each takes a megabyte.
var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// seal encodes a new segment into its data, and returns the segment. The caller must not modify it afterwards.
func (seg *segment) seal() *segment {
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)

	var data bytes.Buffer
	w.Reset(&data)
	_ = json.NewEncoder(w).Encode(seg) // numbers and strings always encode
	_ = w.Close()

	seg.measure(data.Bytes())
	return seg
}

// decodeSegment decodes a segment from a file or a peer. It rejects a segment that has no name or a malformed period.
func decodeSegment(data []byte) (*segment, error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, maxSegmentText))
	if err != nil {
		return nil, err
	}

	seg := &segment{}
	if err := json.Unmarshal(text, seg); err != nil {
		return nil, err
	}
	if seg.Name == "" || slices.ContainsFunc(seg.Periods, isMalformed) {
		return nil, errors.New("it is not a segment of periods")
	}

	for _, p := range seg.Periods {
		share(p.Services)
		share(p.Targets)
	}
	seg.measure(data)
	return seg, nil
}

// share interns names, so that the many segments that list a service share one copy of its name.
func share(names []string) {
	for i, name := range names {
		names[i] = unique.Make(name).Value()
	}
}

// isMalformed reports whether a period lacks what the rest of the package relies on: a valid span, the services of an
// effect, or the targets of a failure.
func isMalformed(p *period) bool {
	if p == nil || p.From <= 0 || p.To <= p.From || p.To > forever {
		return true
	}
	return (p.Kind == kindEffect && len(p.Services) == 0) || (p.Kind == kindFailure && len(p.Targets) == 0)
}

// measure sets the fields that are not stored. The size estimates the memory of the decoded periods, because lists of
// names compress far better than they fit into memory. It is at least the length of data. A head counts as the gravest
// kind of segment, so that heads are among the last to be evicted.
func (seg *segment) measure(data []byte) {
	seg.data = data
	for _, p := range seg.Periods {
		seg.size += 100 + len(p.Moves)/4 + 8*(len(p.Services)+len(p.Targets)+len(p.Servers)+len(p.Addresses))
		seg.end = max(seg.end, p.To)
		seg.gravity = max(seg.gravity, gravity(p.State))
	}

	if log := seg.Actions; log != nil {
		seg.end, seg.gravity = log.To, log.Gravity
		for _, a := range log.Actions {
			seg.size += 100 + len(a.Text) + 32*len(a.Objects)
		}
	}

	seg.size = max(seg.size, len(data))
	if seg.Head != nil {
		seg.end = seg.Head.Until
		seg.gravity = gravity(assess.StateDown)
	}
}

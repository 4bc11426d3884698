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

	"github.com/meridian-gtm/meridian/policy/assess"
)

// maxSegmentText limits the JSON of a segment that is read.
const maxSegmentText = 64 << 20

// A segment is the unit in which periods are stored, copied and evicted. It is never modified once it is sealed. Each node
// has one segment with a Head and its open periods, which later versions replace. The others have closed periods.
type segment struct {
	Name    string    `json:"name"` // unique in the cluster
	Node    string    `json:"node"`
	Version int64     `json:"version"`
	Periods []*period `json:"periods,omitempty"`
	Head    *head     `json:"head,omitempty"`

	data    []byte // compressed JSON
	size    int    // by which it counts against maxBytes
	end     int64
	gravity int // of its worst period
}

// A head says when a node was recording, and holds what that node needs after a restart.
type head struct {
	Watches   []watch `json:"watches"`
	Until     int64   `json:"until"`               // the last observation
	Changed   int64   `json:"changed"`             // the last version that did more than extend the periods
	Forgotten int64   `json:"forgotten,omitempty"` // up to when the node has evicted periods
	Earlier   spans   `json:"earlier,omitempty"`   // the last times in which it was up to date under release 0.5.0

	Contacts []contact `json:"contacts,omitempty"` // oldest first

	Ahead   int64            `json:"ahead,omitempty"`
	Booting []string         `json:"booting,omitempty"`
	Asked   map[string]int64 `json:"asked,omitempty"`
}

// closedSegments returns segments for the periods that a head no longer has. Routine gets its own, so that it is evicted alone.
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

// compressors holds gzip writers, which take a megabyte each.
var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// seal encodes a new segment, and returns it.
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

// decodeSegment decodes the data of a segment.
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
		return nil, errors.New("it is not a page of periods")
	}

	for _, p := range seg.Periods {
		share(p.Services)
		share(p.Targets)
	}
	seg.measure(data)
	return seg, nil
}

// share replaces names with the copies that recently decoded segments have.
func share(names []string) {
	for i, name := range names {
		names[i] = unique.Make(name).Value()
	}
}

// isMalformed reports whether a period lacks what the code relies on.
func isMalformed(p *period) bool {
	if p == nil || p.From <= 0 || p.To <= p.From || p.To > forever {
		return true
	}
	return (p.Kind == kindEffect && len(p.Services) == 0) || (p.Kind == kindFailure && len(p.Targets) == 0)
}

// measure sets the fields that are not stored. Names compress well, but take memory, so each counts for a few bytes.
func (seg *segment) measure(data []byte) {
	seg.data = data
	for _, p := range seg.Periods {
		seg.size += 100 + len(p.Moves)/4 + 8*(len(p.Services)+len(p.Targets)+len(p.Servers))
		seg.end = max(seg.end, p.To)
		seg.gravity = max(seg.gravity, gravity(p.State))
	}

	seg.size = max(seg.size, len(data))
	if seg.Head != nil {
		seg.end = seg.Head.Until
		seg.gravity = gravity(assess.StateDown)
	}
}

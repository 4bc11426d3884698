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

// maxPageText limits the JSON of a page that is read.
const maxPageText = 64 << 20

// A page is the unit in which periods are stored, copied and evicted. It is never modified once it is sealed. Each node
// has one page with a Head and its open periods, which later versions replace. The others have closed periods.
type page struct {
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

// closedPages returns pages for the periods that a head no longer has. Routine gets its own, so that it is evicted alone.
func closedPages(h *page, periods []*period) (list []*page) {
	groups := map[string][]*period{}
	for _, p := range periods {
		key := "routine"
		if gravity(p.State) > 0 {
			key = "grave"
		}
		groups[key] = append(groups[key], p)
	}

	for key, group := range groups {
		one := &page{Name: fmt.Sprint(h.Name, "-", h.Version, "-", key), Node: h.Node, Version: 1, Periods: group}
		list = append(list, one.seal())
	}
	return list
}

// compressors holds gzip writers, which take a megabyte each.
var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// seal encodes a new page, and returns it.
func (p *page) seal() *page {
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)

	var data bytes.Buffer
	w.Reset(&data)
	_ = json.NewEncoder(w).Encode(p) // numbers and strings always encode
	_ = w.Close()

	p.measure(data.Bytes())
	return p
}

// decodePage decodes the data of a page.
func decodePage(data []byte) (*page, error) {
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(r, maxPageText))
	if err != nil {
		return nil, err
	}

	p := &page{}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, err
	}
	if p.Name == "" || slices.ContainsFunc(p.Periods, isMalformed) {
		return nil, errors.New("it is not a page of periods")
	}

	for _, one := range p.Periods {
		share(one.Services)
		share(one.Targets)
	}
	p.measure(data)
	return p, nil
}

// share replaces names with the copies that recently decoded pages have.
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
func (p *page) measure(data []byte) {
	p.data = data
	for _, one := range p.Periods {
		p.size += 100 + len(one.Moves)/4 + 8*(len(one.Services)+len(one.Targets)+len(one.Servers))
		p.end, p.gravity = max(p.end, one.To), max(p.gravity, gravity(one.State))
	}

	p.size = max(p.size, len(data))
	if p.Head != nil {
		p.end, p.gravity = p.Head.Until, gravity(assess.StateDown)
	}
}

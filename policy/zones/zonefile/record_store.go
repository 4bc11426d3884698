package zonefile

import (
	"bytes"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// setKey identifies an RRset.
type setKey struct {
	name dnszone.Name
	typ  uint16
}

// recordSet is an RRset that is being parsed.
type recordSet struct {
	name   dnszone.Name
	key    string // the name's sort key
	typ    uint16
	ttl    uint32
	warned bool // a warning about differing TTLs has been given
	data   [][]byte
	lines  []int32 // the line of each record
}

// recordStore holds the RRsets parsed so far.
type recordStore struct {
	index map[setKey]int
	list  []*recordSet
	free  []inlineSet // preallocated for the next RRsets
}

// inlineSet is a recordSet with inline storage for one record, which is all that most RRsets have.
type inlineSet struct {
	recordSet
	datum [1][]byte
	at    [1]int32
}

// newSet returns an empty RRset from the preallocated block.
func (r *recordStore) newSet(name dnszone.Name, typ uint16, ttl uint32) *recordSet {
	if len(r.free) == 0 {
		r.free = make([]inlineSet, 64)
	}
	s := &r.free[0]
	r.free = r.free[1:]
	s.recordSet = recordSet{name: name, typ: typ, ttl: ttl, data: s.datum[:0], lines: s.at[:0]}
	return &s.recordSet
}

// add stores a record, and may return a warning. As in BIND, the first TTL of an RRset applies to all its records.
func (r *recordStore) add(name dnszone.Name, typ uint16, ttl uint32, rdata []byte, line int) *diagnostic {
	k, ok := r.index[setKey{name, typ}]
	if !ok {
		k = len(r.list)
		r.index[setKey{name, typ}] = k
		r.list = append(r.list, r.newSet(name, typ, ttl))
	}

	s := r.list[k]
	s.data = append(s.data, rdata)
	s.lines = append(s.lines, int32(line))

	// Each signature has the TTL of the RRset that it covers (RFC 4034 section 3).
	if s.ttl == ttl || s.warned || typ == dns.TypeRRSIG || typ == dns.TypeSIG {
		return nil
	}

	s.warned = true
	return diagnosticAt(line, 0, "TTL %d differs from TTL %d of line %d in the same RRset, %s %s; %d is used for all of it (RFC 2181 section 5.2)",
		ttl, s.ttl, s.lines[0], name, TypeString(typ), s.ttl)
}

// line returns the line of an RRset's nth distinct record, counting from 0, or 0 if there is none.
func (r *recordStore) line(name dnszone.Name, typ uint16, nth int) int {
	if s := r.find(name, typ); s != nil && nth < len(s.lines) {
		return int(s.lines[nth])
	}
	return 0
}

// find returns an RRset, or nil. A linear search is enough for the few that problems refer to.
func (r *recordStore) find(name dnszone.Name, typ uint16) *recordSet {
	for i := range r.list {
		if r.list[i].typ == typ && r.list[i].name == name {
			return r.list[i]
		}
	}
	return nil
}

// lineOf returns the line of the record with the given data, or 0.
func (r *recordStore) lineOf(name dnszone.Name, typ uint16, rdata []byte) int {
	if s := r.find(name, typ); s != nil {
		for i, d := range s.data {
			if bytes.Equal(d, rdata) {
				return int(s.lines[i])
			}
		}
	}
	return 0
}

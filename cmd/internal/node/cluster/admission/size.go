package admission

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A part is a kind of thing in a state that takes memory.
type part int

const (
	zones part = iota
	names      // in zones
	records
	services
	aliases // further names of services
	pools
	monitored // pools with a monitor
	endpoints
	addresses
	checks
	objects // of the other kinds, and secrets
	latencies

	// These follow from the others.
	votes       // checks times vantages
	hanging     // probes that wait for a lost region
	branches    // of the distinct steering trees
	answers     // that those trees can give
	classifiers // distinct ways to sort clients
	tables      // MiB for the classifiers' address tables
	text        // bytes of variable length
	parts       // the number of parts
)

// costs holds the bytes that one of each part adds to a node's peak, which comes in a mass failover or a start. That is
// about twice what it takes at rest, because two snapshots are alive then, and the collector needs room for garbage.
// The costs assume that every feature is on. `make bench-memory` compares the result with real peaks.
var costs = [parts]struct {
	bytes int64
	noun  string
}{
	zones:       {4 << 10, "zones"},
	names:       {700, "names in zones"},
	records:     {150, "records"},
	services:    {8 << 10, "services"},
	aliases:     {1 << 10, "further names of services"},
	pools:       {1536, "pools"},
	monitored:   {6 << 10, "monitored pools"},
	endpoints:   {1 << 10, "endpoints"},
	addresses:   {150, "addresses"},
	checks:      {11 << 10, "health checks"},
	objects:     {2 << 10, "other objects"},
	latencies:   {200, "latencies"},
	votes:       {256, "votes on health checks"},
	hanging:     {40 << 10, "probes that may hang at once"},
	branches:    {512, "branches in different steering trees"},
	answers:     {4 << 10, "endpoints in different steering trees"},
	classifiers: {128 << 10, "different ways to steer by geo, nearest or latency"},
	tables:      {bytes: 1 << 20},
	text:        {4, "bytes of records and settings"},
}

// A size counts the parts of a state, or by how many two states differ.
type size [parts]int64

// add adds n times another size.
func (s *size) add(other size, n int64) {
	for p := range s {
		s[p] += n * other[p]
	}
}

// bytes returns the memory that the parts need.
func (s size) bytes() (sum int64) {
	for p, count := range s {
		sum += count * costs[p].bytes
	}
	return sum
}

// addsThings reports whether a difference has more of anything that users create, as opposed to other settings for
// what exists.
func (s size) addsThings() bool {
	return slices.ContainsFunc(s[:votes], func(count int64) bool { return count > 0 })
}

// largest describes the parts that need the most memory.
func (s size) largest() string {
	var order []part
	for p := range parts {
		order = append(order, p)
	}

	bytesOf := func(p part) int64 { return s[p] * costs[p].bytes }
	slices.SortStableFunc(order, func(a, b part) int { return cmp.Compare(bytesOf(b), bytesOf(a)) })

	var list []string
	for i, p := range order[:3] {
		if i == 0 || bytesOf(p) > s.bytes()/10 {
			list = append(list, mebibytes(bytesOf(p))+" for "+s.describe(p))
		}
	}
	return strings.Join(list, ", ")
}

// describe names a part, with its count.
func (s size) describe(p part) string {
	if p == tables {
		return "the address tables of " + s.describe(classifiers)
	}
	return fmt.Sprintf("%d %s", s[p], costs[p].noun)
}

// mebibytes formats a number of bytes, rounded up.
func mebibytes(bytes int64) string { return fmt.Sprintf("%d MiB", (bytes+1<<20-1)>>20) }

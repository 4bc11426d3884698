package querystats

import (
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Limits on query sampling.
const (
	MaxSamplingPeriod = units.Duration(time.Hour) // longest period that one request may ask for
	MaxSampledQueries = 1000                      // queries that a node keeps, and that a response lists
	MaxTallies        = 20                        // rows in each table of a response
)

// SampleRequest turns query sampling on for a period, or off if Every is 0.
type SampleRequest struct {
	Every int            `json:"every"` // sample one in this many queries
	For   units.Duration `json:"for"`
}

// SampledQuery is one sampled DNS query with its answer.
type SampledQuery struct {
	At      time.Time    `json:"at"`
	Node    string       `json:"node"`
	Name    string       `json:"name"`
	Type    string       `json:"type"`
	Client  netip.Prefix `json:"client"` // IPv4 /24 or IPv6 /48, from EDNS Client Subnet or else the resolver's address
	Country string       `json:"country,omitempty"`
	Answers []string     `json:"answers"` // data of the first 8 records
	Rcode   string       `json:"rcode"`
	Scope   int          `json:"scope"` // scope prefix length (RFC 7871); 0 without EDNS Client Subnet
}

// Tally is an approximate count of a key among the samples. The true count is between Count-Over and Count.
type Tally struct {
	Key   string `json:"key"`
	Count uint64 `json:"count"`
	Over  uint64 `json:"over,omitempty"`
}

// QuerySample holds the sampled queries of one node or of the whole cluster.
type QuerySample struct {
	Every     int            `json:"every"`          // one in this many queries is sampled; 0 if sampling is off
	Until     time.Time      `json:"until,omitzero"` // when sampling ends
	Sampled   uint64         `json:"sampled"`        // since sampling began
	Dropped   uint64         `json:"dropped"`        // because the buffer was full
	Items     []SampledQuery `json:"items"`          // newest first
	Names     []Tally        `json:"names"`          // most frequent first, as are the next two
	Countries []Tally        `json:"countries"`
	Answers   []Tally        `json:"answers"`
	Missing   []string       `json:"missing"`        // labels of nodes that could not be reached
	Ago       units.Duration `json:"ago,omitempty"`  // only between nodes: age of the newest item
	ToGo      units.Duration `json:"toGo,omitempty"` // only between nodes: time until sampling ends
}

// SampledClient truncates a client's address to the prefix that samples keep: /24 for IPv4, /48 for IPv6.
func SampledClient(a netip.Addr) netip.Prefix {
	a = a.Unmap().WithZone("")
	bits := 48
	if a.Is4() {
		bits = 24
	}
	p, _ := a.Prefix(bits) // an invalid address gives the zero prefix
	return p
}

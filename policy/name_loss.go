package policy

import (
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// NameLossRetention is how long a large loss of names is reported.
const NameLossRetention = time.Hour

// NameLoss records a change that took many names out of DNS, deleted every service or replaced all of a zone's
// nameservers.
type NameLoss struct {
	Index    uint64 `json:"index"`              // of the change in the Raft log
	Revision uint64 `json:"revision,omitempty"` // 0 if undo does not cover the change
	Actor    string `json:"actor,omitempty"`
	At       int64  `json:"at"` // state clock

	Count int            `json:"count,omitempty"` // of the names that stopped resolving
	First []dnszone.Name `json:"first,omitempty"`
	Last  dnszone.Name   `json:"last,omitempty"`

	Zone        dnszone.Name   `json:"zone,omitempty"`        // the first whose nameservers were all replaced
	Nameservers []dnszone.Name `json:"nameservers,omitempty"` // some of those that it had

	Restored bool `json:"restored,omitempty"` // First, Last and one of Nameservers are back
}

// String says what the change did, without a subject: "took 12 names out of DNS (a, b and 10 more)".
func (l NameLoss) String() string {
	var parts []string
	if l.Count > 0 {
		parts = append(parts, fmt.Sprintf("took %s out of DNS (%s)", plural(l.Count, "name"), dnszone.List(l.First, l.Count)))
	}
	if l.Zone != "" {
		parts = append(parts, "replaced all nameservers of zone "+l.Zone.String())
	}
	return strings.Join(parts, " and ")
}

package policy

import (
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Limits on external host names, which are those outside the hosted zones.
const (
	MaxResolutions = 500  // names that one configuration may need resolved
	MaxResolved    = 16   // addresses kept per name and family: the first in sorted order
	MaxResolvedTTL = 3600 // seconds; longer TTLs are capped, so that no older data is served
)

// Resolution holds the addresses of an external host name, as agreed by the vantages. Endpoints with resolve: flatten
// are answered from it.
type Resolution struct {
	Name      Name         `json:"name"`
	Addresses []netip.Addr `json:"addresses,omitempty"` // sorted, IPv4 first; empty if the name has never resolved
	TTL       uint32       `json:"ttl,omitempty"`       // the longest that the vantages saw recently, in seconds
	At        int64        `json:"at"`                  // state clock at the last change of Addresses or TTL
	Quick     int          `json:"quick,omitempty"`     // number of address changes in quick succession
	Failing   int64        `json:"failing,omitempty"`   // state clock since which too few vantages get an answer; otherwise 0
	Error     string       `json:"error,omitempty"`     // the error when it began to fail
}

// Trouble describes since when and why the name fails to resolve, and what is served meanwhile. It returns "" if the
// name resolves.
func (r *Resolution) Trouble() string { return r.failureText().String() }

func (r *Resolution) failureText() (text message.Text) {
	if r.Failing == 0 {
		return text
	}
	text = message.Sprintf("%s has failed to resolve since %s: %s", r.Name, time.Unix(0, r.Failing).UTC().Format(time.RFC3339), r.Error)
	if len(r.Addresses) > 0 {
		text = message.Sprintf("%s; its last addresses stay", text)
	}
	return text
}

// Resolved is a Resolution as the API returns it.
type Resolved struct {
	Name         string       `json:"name"`
	Addresses    []netip.Addr `json:"addresses"` // the addresses served; empty if the name has never resolved
	TTL          uint32       `json:"ttl"`
	Since        time.Time    `json:"since,omitzero"`        // last change of Addresses or TTL
	FailingSince time.Time    `json:"failingSince,omitzero"` // zero while the name resolves
	Problem      string       `json:"problem,omitempty"`     // with failingSince
}

// Show converts the resolution to its API form.
func (r *Resolution) Show() *Resolved {
	v := &Resolved{Name: r.Name.String(), Addresses: append([]netip.Addr{}, r.Addresses...), TTL: r.TTL, Problem: r.Trouble()}
	if r.At != 0 {
		v.Since = time.Unix(0, r.At).UTC()
	}
	if r.Failing != 0 {
		v.FailingSince = time.Unix(0, r.Failing).UTC()
	}
	return v
}

// addressSet returns the addresses of one family as an RRset whose TTL is at most ttl.
func (r *Resolution) addressSet(k AnswerKind, ttl uint32) RRset {
	set := RRset{Type: k.Type(), TTL: min(ttl, r.TTL)}
	for _, a := range r.Addresses {
		if a.Is4() == (k == IPv4) {
			set.Data = append(set.Data, a.AsSlice())
		}
	}
	return set
}

// Outside returns the external name that the vantages must resolve to flatten host: host itself, or the end of its
// CNAME chain in the hosted zones. It returns "" if the hosted zones hold the addresses, or show that there are none.
func (s *State) Outside(host Name) Name {
	if t, err := s.followCNAMEs(host); err == nil && t.external != nil {
		return t.name
	}
	return ""
}

// OutsideNames returns the external names that the vantages must resolve for all endpoints with resolve: flatten,
// sorted and without duplicates.
func (s *State) OutsideNames() []Name {
	var list []Name
	if s.Feature < FeatureRoles {
		return nil
	}
	for _, o := range s.Flattening {
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; e.Flattens() {
				if n := s.Outside(e.Hostname); n != "" {
					list = append(list, n)
				}
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// ResolutionOf returns the resolution of an endpoint's external host name. The result is false if the vantages do not
// resolve the endpoint.
func (s *State) ResolutionOf(e *Endpoint) (Resolution, bool) {
	if !e.Flattens() || s.Feature < FeatureRoles {
		return Resolution{}, false
	}
	n := s.Outside(e.Hostname)
	if n == "" {
		return Resolution{}, false
	}
	r, ok := s.Resolutions.Get(n.Key())
	if !ok {
		r.Name = n
	}
	return r, true
}

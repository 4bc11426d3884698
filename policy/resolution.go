package policy

import (
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Bounds on host names outside the zones here.
const (
	MaxResolutions = 500  // names that one document may have resolved
	MaxResolved    = 16   // addresses of a family that are kept of a name: the first in order
	MaxResolvedTTL = 3600 // seconds; a longer one counts as this, so that nothing older is answered
)

// Resolution is what a host name outside the zones here stands for, as the vantages agree. Endpoints with resolve:
// flatten are answered by it.
type Resolution struct {
	Name      Name         `json:"name"`
	Addresses []netip.Addr `json:"addresses,omitempty"` // IPv4 first, in order; none when it was never resolved
	TTL       uint32       `json:"ttl,omitempty"`       // the longest that the vantages were given lately, in seconds
	At        int64        `json:"at"`                  // State's clock when the addresses, or the TTL, became these
	Quick     int          `json:"quick,omitempty"`     // changes of the addresses that each came soon after the one before
	Failing   int64        `json:"failing,omitempty"`   // State's clock since when too few vantages get an answer; 0: they do
	Error     string       `json:"error,omitempty"`     // why, when it began to fail
}

// Trouble says that the name cannot be resolved, since when and why, and what is answered; "" when it can be.
func (r *Resolution) Trouble() string { return r.trouble().String() }

func (r *Resolution) trouble() (text message.Text) {
	if r.Failing == 0 {
		return text
	}
	text = message.Sprintf("%s has failed to resolve since %s: %s", r.Name, time.Unix(0, r.Failing).UTC().Format(time.RFC3339), r.Error)
	if len(r.Addresses) > 0 {
		text = message.Sprintf("%s; its last addresses stay", text)
	}
	return text
}

// Resolved is a Resolution for programs.
type Resolved struct {
	Name         string       `json:"name"`
	Addresses    []netip.Addr `json:"addresses"` // that are answered; none as long as it was never resolved
	TTL          uint32       `json:"ttl"`
	Since        time.Time    `json:"since,omitzero"`        // of the addresses and the TTL
	FailingSince time.Time    `json:"failingSince,omitzero"` // zero while it can be resolved
	Problem      string       `json:"problem,omitempty"`     // with failingSince
}

// Show is the resolution for programs.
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

// set is the addresses of a family as records, with a TTL of at most so much.
func (r *Resolution) set(k AnswerKind, ttl uint32) RRset {
	set := RRset{Type: k.Type(), TTL: min(ttl, r.TTL)}
	for _, a := range r.Addresses {
		if a.Is4() == (k == IPv4) {
			set.Data = append(set.Data, a.AsSlice())
		}
	}
	return set
}

// Outside says which name the vantages have to resolve for the addresses of a host name: itself, or what
// the CNAMEs in the zones here lead to. It is "" when the zones here hold the addresses, or can have none.
func (s *State) Outside(host Name) Name {
	if t, err := s.follow(host); err == nil && t.away != nil {
		return t.name
	}
	return ""
}

// OutsideNames lists what the vantages resolve: for every endpoint with resolve: flatten, the name that Outside says. In order, each once.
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

// ResolutionOf is what is known of the host name of an endpoint whose addresses the vantages find out.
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

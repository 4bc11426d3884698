package monitor

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Set lists several monitors of one endpoint, and how many of them must be up for the endpoint to be up.
type Set struct {
	All     []string `json:"all,omitempty"`     // all must be up
	Any     []string `json:"any,omitempty"`     // one must be up
	AtLeast int      `json:"atLeast,omitempty"` // this many of Of must be up
	Of      []string `json:"of,omitempty"`
}

// Names returns the names of the monitors, and how many of them must be up. m may be nil.
func (m *Set) Names() (names []string, need int) {
	switch {
	case m == nil:
		return nil, 0
	case len(m.All) > 0:
		return m.All, len(m.All)
	case len(m.Any) > 0:
		return m.Any, 1
	}
	return m.Of, m.AtLeast
}

// Validate adds the set's problems to p, under the JSON pointer at. The keys of monitors are the names that exist. m
// may be nil.
func (m *Set) Validate(at string, monitors map[string]int, p *apierr.Problems) {
	if m == nil {
		return
	}

	ways := 0
	for _, is := range []bool{len(m.All) > 0, len(m.Any) > 0, len(m.Of) > 0 || m.AtLeast != 0} {
		if is {
			ways++
		}
	}

	if ways != 1 {
		p.Add(at, "the key \"monitors\" needs exactly one of all: [...], any: [...], or atLeast: N with of: [...]")
		return
	}

	names, need := m.Names()
	key := "any"
	if len(m.All) > 0 {
		key = "all"
	}
	if len(m.All)+len(m.Any) == 0 {
		key = "of"
		if need < 1 || need > len(names) {
			p.Add(at+"/atLeast", "atLeast must be between 1 and the number of monitors (%d), not %d", len(names), need)
		}
	}

	if len(names) > MaxSetSize {
		p.Add(at+"/"+key, "there are %d monitors; the limit is %d", len(names), MaxSetSize)
	}

	seen := map[string]bool{}
	for i, n := range names {
		at := fmt.Sprintf("%s/%s/%d", at, key, i)
		if _, ok := monitors[n]; !ok {
			p.AddMissing("monitor/"+n, at, "there is no monitor %q", n)
		} else if seen[n] {
			p.Add(at, "monitor %q is listed twice", n)
		}
		seen[n] = true
	}
}

// MaxSetSize is the maximum number of monitors of one endpoint.
const MaxSetSize = 16

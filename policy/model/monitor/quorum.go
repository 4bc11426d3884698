package monitor

import (
	"encoding/json"
	"strconv"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/jsonform"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// The named values of Quorum.Agree.
const (
	AgreeMajority = "majority" // more than half of the voting vantages
	AgreeAll      = "all"      // every voting vantage
	AgreeAny      = "any"      // one vantage
)

// Quorum sets how many vantages must vote down for a down verdict. In every case, a majority of the assigned vantages
// must vote at all: one vantage never decides for three.
type Quorum struct {
	Agree string `json:"agree,omitempty"` // majority (default), all, any, or a number such as "2"
	// The down votes must come from this many different regions, providers and continents. 0 and 1 set no requirement.
	Regions    int `json:"regions,omitempty"`
	Providers  int `json:"providers,omitempty"`
	Continents int `json:"continents,omitempty"`
}

// IsZero reports whether no field is set.
func (q Quorum) IsZero() bool { return q == Quorum{} }

// Majority reports whether q requires a majority.
func (q Quorum) Majority() bool {
	return q.Agree == "" || q.Agree == AgreeMajority
}

// Need returns how many down votes are needed, given the number of voting vantages.
func (q Quorum) Need(voting int) int {
	switch q.Agree {
	case "", AgreeMajority:
		return voting/2 + 1
	case AgreeAll:
		return voting
	case AgreeAny:
		return 1
	}

	n, _ := strconv.Atoi(q.Agree)
	return n
}

// String returns the short form if only Agree is set, and otherwise JSON.
func (q Quorum) String() string {
	if q.Agree == "" {
		q.Agree = AgreeMajority
	}
	if q == (Quorum{Agree: q.Agree}) {
		return q.Agree
	}

	return jsonform.String(struct {
		Agree      string `json:"agree"`
		Regions    int    `json:"regions,omitempty"`
		Providers  int    `json:"providers,omitempty"`
		Continents int    `json:"continents,omitempty"`
	}(q))
}

// UnmarshalText parses the short form, which is the value of Agree.
func (q *Quorum) UnmarshalText(text []byte) error {
	*q = Quorum{Agree: string(text)}
	return nil
}

// UnmarshalJSON parses the short form or the mapping.
func (q *Quorum) UnmarshalJSON(b []byte) error {
	type long Quorum
	return jsonform.ShortOrLong(b, q.UnmarshalText, (*long)(q))
}

// MarshalJSON writes the short form if possible.
func (q Quorum) MarshalJSON() ([]byte, error) {
	type long Quorum
	if q == (Quorum{Agree: q.Agree}) {
		return json.Marshal(q.Agree)
	}
	return json.Marshal(long(q))
}

func (q Quorum) validate(at string, p *apierr.Problems) {
	switch q.Agree {
	case "", AgreeMajority, AgreeAll, AgreeAny:
	default:
		if n, err := strconv.Atoi(q.Agree); err != nil || n < 1 || n > 100 {
			p.Add(at, "unknown quorum %q; use majority, all, any, a number from 1 to 100, or a mapping such as {agree: majority, providers: 2, continents: 2}", q.Agree)
		}
	}

	for _, part := range []struct {
		name string
		n    int
	}{{"regions", q.Regions}, {"providers", q.Providers}, {"continents", q.Continents}} {
		if part.n < 0 || part.n > 20 {
			p.Add(at+"/"+part.name, "%s must be between 0 and 20, not %d", part.name, part.n)
		}
	}
}

// VantageRule selects the vantages that probe a monitor's checks. The zero rule selects all.
type VantageRule struct {
	SameRegion bool `json:"sameRegion,omitempty"` // those in the endpoint's region
	Nearest    int  `json:"nearest,omitempty"`    // this many nearest to the endpoint's region, in any region
	Others     int  `json:"others,omitempty"`     // this many nearest in other regions
}

// IsZero reports whether the rule selects all vantages.
func (v VantageRule) IsZero() bool { return v == VantageRule{} }

// UnmarshalText parses the short forms "all" and "sameRegion".
func (v *VantageRule) UnmarshalText(text []byte) error {
	switch string(text) {
	case "all":
		*v = VantageRule{}
	case "sameRegion":
		*v = VantageRule{SameRegion: true}
	default:
		return message.Errorf("unknown vantages value %q; to choose which nodes and agents probe, use all, sameRegion or a mapping such as {nearest: 3, others: 2}", text)
	}
	return nil
}

// UnmarshalJSON parses a short form or the mapping.
func (v *VantageRule) UnmarshalJSON(b []byte) error {
	type long VantageRule
	return jsonform.ShortOrLong(b, v.UnmarshalText, (*long)(v))
}

// MarshalJSON writes a short form if possible.
func (v VantageRule) MarshalJSON() ([]byte, error) {
	type long VantageRule
	switch v {
	case VantageRule{}:
		return json.Marshal("all")
	case VantageRule{SameRegion: true}:
		return json.Marshal("sameRegion")
	}
	return json.Marshal(long(v))
}

func (v VantageRule) validate(at string, p *apierr.Problems) {
	if v.Nearest < 0 || v.Nearest > 100 {
		p.Add(at+"/nearest", "the key \"nearest\" must be between 0 and 100, not %d", v.Nearest)
	}
	if v.Others < 0 || v.Others > 100 {
		p.Add(at+"/others", "the key \"others\" must be between 0 and 100, not %d", v.Others)
	}
}

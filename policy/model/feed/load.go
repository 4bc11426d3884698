package feed

import (
	"math"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Load is the reported load of an endpoint, pool, region or service.
type Load struct {
	Target string         `json:"target"` // "endpoint/web/a", "pool/web", "region/us-east" or "service/www.example.com"
	Value  float64        `json:"value"`  // 0 to MaxLoad, in the unit of the target's capacity
	At     int64          `json:"at"`     // state clock when it was recorded
	MaxAge units.Duration `json:"maxAge"`
}

// ExpiresAt returns the state clock at which the load expires.
func (l Load) ExpiresAt() int64 { return l.At + int64(l.MaxAge) }

// CheckLoadTarget returns an error unless id has the form of an object that can have a load. The object need not exist.
func CheckLoadTarget(id string) error {
	kind, rest, _ := strings.Cut(id, "/")
	switch kind {
	case "endpoint", "pool", "region", "service": // package policy names these, but imports this one
		if rest != "" {
			return nil
		}
	}
	return message.Errorf("%q cannot have a load; a load (current traffic) can be reported only for endpoint/POOL/NAME, pool/NAME, region/NAME or service/NAME", id)
}

// CheckLoad returns an error unless v is a valid load.
func CheckLoad(v float64) error {
	if !(v >= 0 && v <= MaxLoad) || math.IsInf(v, 0) {
		return message.Errorf("a load must be between 0 and %g, not %v", float64(MaxLoad), v)
	}
	return nil
}

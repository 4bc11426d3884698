package capacity

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// The sources of weights.
const (
	Requests   = "requests"   // the operator's request counts
	Queries    = "queries"    // the census of DNS queries
	Population = "population" // the built-in estimate of each country's internet users
)

// Sources lists the sources of weights, best first.
var Sources = []string{Requests, Queries, Population}

// MinCount is the number of requests or queries that a service needs before they count as its demand.
const MinCount = 100

// Demand is what the nodes have counted. It must not be modified once it is in use.
type Demand struct {
	// Requests and Queries are keyed by "service/ID". Requests that name only an endpoint are keyed by "pool/NAME".
	Requests, Queries map[string][]NetworkCount
	Peaks             []Peak   // oldest first
	Missing           []string // the nodes whose counts are missing
}

// NetworkCount is the number of requests or queries from a client network.
type NetworkCount struct {
	Network netip.Prefix
	Count   float64
}

// Loads holds reported loads by target.
type Loads map[string]float64

// Peak holds the loads at one of the busiest moments of an hour.
type Peak struct {
	At    time.Time
	Loads Loads
}

// CurrentLoads returns the loads in s that have not expired at the time now on the state's clock.
func CurrentLoads(s *policy.State, now int64) Loads {
	loads := make(Loads, s.Loads.Len())
	for target, l := range s.Loads.All {
		if l.ExpiresAt() > max(now, s.Clock) {
			loads[target] = l.Value
		}
	}
	return loads
}

// Declared reports whether any region or pool has a capacity.
func Declared(s *policy.State) bool {
	for _, o := range s.Regions.Refs {
		if o.Spec.Capacity != nil {
			return true
		}
	}

	for _, o := range s.Pools.Refs {
		if o.Spec.Capacity != nil {
			return true
		}
	}
	return false
}

// Clients describes the demand for one service.
type Clients struct {
	// Classes lists the classes that Audiences refers to. Services with equal keys must have the same classes and steering.
	Classes   []Class
	Key       any // comparable; nil if the service shares nothing
	Audiences []WeightedAudience
	Volume    float64 // relative to other services
}

// Class holds the order in which some clients rank the children of each client-dependent branch, before and after a
// change of the configuration.
type Class struct{ Before, After [][]uint8 }

// An Audience is a distribution of clients from one source. Services may share it.
type Audience struct {
	Source string
	Groups []Group // sorted by class; the shares sum to 1
}

// WeightedAudience is an audience with its share of a service's clients.
type WeightedAudience struct {
	*Audience
	Share float64
}

// Group is the part of an audience that is in one class.
type Group struct {
	Class  int
	Share  float64
	Places []Place // may be empty
}

// Place is the part of an audience that is in one class and one place.
type Place struct {
	*geo.Place
	Share float64
}

// group returns the audience's clients in a class, or nil.
func (a *Audience) group(class int) *Group {
	if i, ok := slices.BinarySearchFunc(a.Groups, class, func(g Group, class int) int { return g.Class - class }); ok {
		return &a.Groups[i]
	}
	return nil
}

// MainSources returns the sources that have at least 1% of the total weight, best first.
func MainSources(weights map[string]float64) []string {
	total, list := 0.0, []string{}
	for _, source := range Sources {
		total += weights[source]
	}

	for _, source := range Sources {
		if w := weights[source]; w > 0 && w >= total/100 {
			list = append(list, source)
		}
	}
	return list
}

// DescribeSources names sources of weights for a sentence, as in "weighted by request counts".
func DescribeSources(sources []string) string {
	names := map[string]string{Requests: "request counts", Queries: "DNS queries", Population: "population"}
	var list []string
	for _, s := range sources {
		list = append(list, names[s])
	}
	return "weighted by " + strings.Join(list, " and ")
}

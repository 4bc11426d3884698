package assess

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// A Code names a kind of finding, or the condition of an endpoint. Codes appear in the API and in metrics.
type Code string

// The conditions of endpoints and places.
const (
	Working     Code = "working"
	Standby     Code = "standby"     // it works, but its monitor selects another server
	Unmonitored Code = "unmonitored" // a failure would go unnoticed
	Unknown     Code = "unknown"     // it is monitored, but has no verdict, or one that too few vantages can renew
	Depleted    Code = "depleted"    // a pool has lost most of its servers, or is below minAvailable, and keeps its clients
	Overloaded  Code = "overloaded"
	Unreliable  Code = "unreliable"
	Down        Code = "down"

	FailingRequests Code = "failing-requests" // access logs show errors for most requests, and the probes do not notice
)

// The codes about single addresses of an endpoint that is up.
const (
	AddressDown       Code = "address-down"
	AddressUnverified Code = "address-unverified" // it has never passed a probe or cannot be probed, so its failure would go unnoticed
)

// The other reasons why clients leave a place.
const (
	Recovering Code = "recovering" // it regains its weight, or is still down just after its drain
	Controlled Code = "control"
)

// The codes of outages.
const (
	ZoneExpired  Code = "zone-expired"  // a name of the service gets SERVFAIL
	NameHidden   Code = "name-hidden"   // a delegation or DNAME takes precedence over a name of the service
	NoPrimary    Code = "no-primary"    // database writers have no server
	NoAnswer     Code = "no-answer"     // clients get no address
	NothingWorks Code = "nothing-works" // clients get only endpoints that are down
	OnLastResort Code = "last-resort"   // clients get a last resort that is not known to be down
	OnDrained    Code = "on-drained"    // clients get drained endpoints, because nothing else is undrained
	GaveWay      Code = "gave-way"      // clients get drained endpoints, because their drain gives way
)

// A Finding is something that is wrong for clients, or puts them at risk.
type Finding struct {
	Code     Code
	Severity policy.Severity
	Target   string   // such as "service/www.example.com" or "pool/web"
	Since    int64    // on the state's clock; 0 if the state does not record it
	Planned  bool     // it follows from what an operator did, and not from a failure
	Services []string // whose clients it affects, sorted
	Text     string   // one line for a person
}

// Findings returns the outages, what is wrong with the places that have clients, and the findings about addresses. They
// are sorted by code and target.
func (a *Assessment) Findings() []Finding {
	list := findingsOf(a.services())
	for _, f := range a.AddressFindings() {
		list = append(list, f.Finding)
	}

	slices.SortFunc(list, byCodeAndTarget)
	return list
}

func byCodeAndTarget(x, y Finding) int {
	return cmp.Or(cmp.Compare(x.Code, y.Code), cmp.Compare(x.Target, y.Target))
}

func findingsOf(services []Service) (list []Finding) {
	type key struct {
		code   Code
		target string
	}

	index := map[key]int{}
	add := func(f Finding, service string) {
		at, ok := index[key{f.Code, f.Target}]
		if !ok {
			at = len(list)
			index[key{f.Code, f.Target}] = at
			list = append(list, f)
		}
		list[at].Services = append(list[at].Services, service)
	}

	for _, svc := range services {
		if svc.Outage != nil {
			add(svc.Outage.Finding, svc.ID)
		}
		for _, f := range svc.places {
			add(f, svc.ID)
		}
	}

	for i := range list {
		slices.Sort(list[i].Services)
		list[i].Services = slices.Compact(list[i].Services)
	}

	slices.SortFunc(list, byCodeAndTarget)
	return list
}

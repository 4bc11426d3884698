package assess

import (
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// A Code names a kind of finding, or the condition of an endpoint. Codes appear in the API and in metrics.
type Code string

// The codes that are not findings. The others are in kinds.go.
const (
	Working    Code = "working"
	Standby    Code = "standby"    // it works, but its monitor selects another server
	Recovering Code = "recovering" // it regains its clients, or is still down just after its drain
	Controlled Code = "control"
)

// A Kind declares one kind of finding. Every view takes its severity and words from here.
type Kind struct {
	Code     Code
	Severity policy.Severity // the usual one
	State    State           // of the services that it affects; StateUp if it is only a risk

	// NoticeKey precedes the target in the key of its notification. Only kinds with a finder have one, and notes do not.
	NoticeKey string
	// Delay is how long it must last to be notified with its severity. A kind with a NoticeKey needs one, and must also
	// be gone for that long to resolve.
	Delay time.Duration

	Singular, Plural string // they follow the names of the targets, as in "is down" and "are down"
	Cause            string // why, unless the finding has its own; optional
	Next             string // what to do, ending in words that introduce Command
	Command          string // {target} stands for a target such as "pool/web", and {name} for "web"
	Manual           string // the path of its page, as a node serves it

	Past       string // for an incident, as in "went down"; of an outage, it follows "clients"
	afterDrain string // for a drain onto the pools %s, as in "its clients get overloaded servers of %s"
	serves     string // for /stats: what clients get in an outage

	// findPlaces returns findings about endpoints, pools or regions. Each counts only for the services that answer with
	// that place, and sets their State. So it must not call Services or Findings.
	findPlaces finder
	// findRisks returns findings about services or places, with their Services. They count even without clients, and
	// need StateUp. It may call Services, but not Findings.
	//
	// A kind with neither finder comes from evaluating services, or from [NameserversOf].
	findRisks finder

	order int // its position in kinds
}

// kindsByCode lets finders look up kinds without an initialization cycle.
var kindsByCode = map[Code]Kind{}

func init() {
	for i := range kinds {
		kinds[i].order = i
		kindsByCode[kinds[i].Code] = kinds[i]
	}
}

// Kinds returns every kind of finding.
func Kinds() []Kind { return slices.Clone(kinds) }

// Kind returns the declaration of a code, or the zero Kind if it is not the code of a finding.
func (c Code) Kind() Kind { return kindsByCode[c] }

// IsOutage reports whether the findings of a kind are each an [Outage].
func (k Kind) IsOutage() bool {
	return k.State == StateDown || k.State == StateFallback || k.Code == InPanic
}

// A Finding is something that is wrong for clients, or puts them at risk.
type Finding struct {
	Code     Code
	Severity policy.Severity
	Target   string   // such as "service/www.example.com" or "pool/web"
	Since    int64    // on the state's clock; 0 if the state does not record it
	Planned  bool     // it follows from what an operator did, and not from a failure
	Services []string // the IDs of those whose clients it affects, such as "www.example.com", sorted
	Text     string   // one line for a person
	Cause    string   // why, if that is more specific than its kind's Cause
}

// newFinding returns a finding about a target, with the usual severity of its kind.
func newFinding(code Code, target string) Finding {
	return Finding{Code: code, Severity: code.Kind().Severity, Target: target}
}

// Findings returns the outages, what is wrong with the places that have clients, and the risks elsewhere. They are
// sorted by code and target.
func (a *Assessment) Findings() []Finding {
	list := append(findingsOf(a.services()), a.risks()...)
	slices.SortFunc(list, byCodeAndTarget)
	return list
}

func byCodeAndTarget(x, y Finding) int {
	return cmp.Or(cmp.Compare(x.Code, y.Code), cmp.Compare(x.Target, y.Target))
}

// withCode removes the findings with other codes from a list.
func withCode(code Code, list []Finding) []Finding {
	return slices.DeleteFunc(list, func(f Finding) bool { return f.Code != code })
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

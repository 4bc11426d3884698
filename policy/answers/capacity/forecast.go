package capacity

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// The results of a forecast, and of each of its targets.
const (
	OK         = "ok"         // at most at the low watermark
	Tight      = "tight"      // above the low watermark
	Unknown    = "unknown"    // a load or a capacity is missing
	Stranded   = "stranded"   // some clients have nowhere to go; never the result of a target
	Overloaded = "overloaded" // above the high watermark

	// These are only the results of targets that take no clients.
	Down    = "down"
	Drained = "drained"

	// Unreliable is the result of a target whose clients leave if they can, unless it is tight or overloaded.
	Unreliable = "unreliable"
)

// severity orders results, the worst last.
func severity(result string) int {
	return slices.Index([]string{OK, Tight, Unknown, Stranded, Overloaded}, result)
}

// Forecast says who moves in a change, and which loads result.
type Forecast struct {
	Lost   string    `json:"lost,omitempty"` // the region or provider that is lost
	At     time.Time `json:"at,omitzero"`    // when the loads were reported, if they are those of a peak
	Result string    `json:"result"`         // the worst result among the affected targets
	// Headroom is the smallest unused share of a limit, negative if one is exceeded. It is nil if it is unknown.
	Headroom *float64     `json:"headroom,omitempty"`
	Moved    float64      `json:"moved"`             // share of all clients that move
	Stranded float64      `json:"stranded"`          // share of all clients that have nowhere to go
	AddedKm  *float64     `json:"addedKm,omitempty"` // mean added distance of the located clients that move
	Targets  []TargetLoad `json:"targets"`           // affected ones first, and then the worst
	Moves    []Move       `json:"moves"`             // largest first
	Sources  []string     `json:"sources"`           // of the weights of the clients that move
	// Unreported lists the regions and pools whose unknown load the forecast needs.
	Unreported []string `json:"unreported,omitempty"`
	// Doubts describes load that moves, and that no report accounts for.
	Doubts []string `json:"doubts,omitempty"`
	// Inside lists the pools that inside clients would leave. Where they would go is not predicted.
	Inside []string `json:"inside,omitempty"`
	More   int      `json:"more,omitempty"` // number of targets omitted by Trim

	// Unmonitored lists the lost endpoints that have no monitor, and so keep their clients. Outside ones count as stranded.
	Unmonitored []string `json:"unmonitored,omitempty"`
}

// TargetLoad is the load of a region or pool before and after a change.
type TargetLoad struct {
	Target    string   `json:"target"`
	Result    string   `json:"result"`
	Affected  bool     `json:"affected"`            // it gains clients, or its capacity shrinks
	Gain      float64  `json:"gain"`                // share of all clients; negative for a loss
	Limit     float64  `json:"limit,omitempty"`     // 0 without a capacity
	Now       *float64 `json:"now,omitempty"`       // nil if unknown
	Predicted *float64 `json:"predicted,omitempty"` // nil if unknown
	AtLeast   float64  `json:"atLeast"`             // Predicted, or the part of it that is known

	// Origin says where Now came from: the target's own "report", those of its "pools" or "endpoints", a part of its
	// "region"'s, or an estimate from "services". ReportedAt is the time of the oldest of them. Both are unset for a peak.
	Origin     string    `json:"origin,omitempty"`
	ReportedAt time.Time `json:"reportedAt,omitzero"`

	pools []string
}

// forecast summarizes transfers for one set of loads. Targets that have only lost endpoints are left out.
func (m *Model) forecast(transfers []transfer, lost map[string]policy.Status, loads siteLoads) *Forecast {
	f := &Forecast{Result: OK, Targets: []TargetLoad{}}
	changes := m.changes(transfers, loads)
	needed := make([]bool, len(m.sites)) // the site's load matters
	for _, l := range m.limits {
		if t, ok := m.targetLoad(&l, lost, loads, changes); ok {
			f.Targets = append(f.Targets, t)
			for _, i := range l.sites {
				needed[i] = needed[i] || t.Affected
			}
		}
	}

	for i := range m.sites {
		if s := &m.sites[i]; !loads[i].known && !loads[i].idle && (needed[i] || (s.flow > 0 && changes[i].stays < 1-negligible)) {
			f.Unreported = append(f.Unreported, s.reporter())
		}
	}

	f.Unreported = slices.Compact(slices.Sorted(slices.Values(f.Unreported)))
	f.Doubts = m.doubts(transfers, loads)
	if stranded := changes[len(m.sites)]; stranded.gained > negligible {
		f.Result, f.Stranded = Stranded, min(1, stranded.volume/m.volume)
	}

	headroom, unknown := math.Inf(1), false
	for _, t := range f.Targets {
		if t.Affected && severity(t.Result) > severity(f.Result) {
			f.Result = t.Result
		}
		if t.Limit > 0 && t.Result != Down && (t.Predicted != nil || t.Result == Overloaded) {
			headroom = min(headroom, 1-t.AtLeast/t.Limit)
		}
		unknown = unknown || (t.Affected && t.Result == Unknown)
	}

	if headroom < 0 || (!unknown && headroom <= 1) {
		f.Headroom = new(round(headroom))
	}

	slices.SortFunc(f.Targets, func(a, b TargetLoad) int { return cmp.Or(b.rank()-a.rank(), strings.Compare(a.Target, b.Target)) })
	m.addMoves(f, transfers, loads)
	return f
}

// reporter returns the target that is best placed to report a site's load.
func (s *site) reporter() string {
	if s.region == "" || s.bounded {
		return "pool/" + s.pool
	}
	return "region/" + s.region
}

// rank is higher for targets that need more attention.
func (t *TargetLoad) rank() int {
	if t.Affected {
		return 1 + severity(t.Result)
	}
	return 0
}

// targetLoad returns the forecast for one region or pool. ok is false if it is not worth listing.
func (m *Model) targetLoad(l *limit, lost map[string]policy.Status, loads siteLoads, changes []siteChange) (t TargetLoad, ok bool) {
	t = TargetLoad{Target: l.target, Result: Unknown}
	limited := l.capacity != nil
	var survives, unlimited, keepsClients bool
	for _, i := range l.sites {
		s := &m.sites[i]
		survives = survives || s.survives(lost)
		keepsClients = keepsClients || (s.flow > 0 && changes[i].stays > negligible)
		t.Gain += changes[i].volume / m.volume

		gains := changes[i].gained > negligible
		if gains {
			t.pools = append(t.pools, s.pool)
		}

		switch {
		case limited:
			t.Affected = t.Affected || gains
		case !s.bounded && !s.forwards() && (l.region || s.region == ""):
			// Without any capacity for the site, its region or else its pool stands for it.
			t.Affected = t.Affected || gains
			unlimited = unlimited || l.region
		}
	}

	now, then := l.sum(loads, changes)
	knownNow, knownThen := l.known(loads, changes)
	if limited && knownNow && knownThen && then <= now*margin && t.Gain < 1e-12 {
		t.Affected = false // clients only move within it
	}
	if l.tightened() && then > l.capacity.Limit*margin {
		t.Affected = true
	}

	worthListing := t.Affected || unlimited || (limited && (l.region || now+then != 0))
	if m.volume == 0 || !survives || !worthListing {
		return t, false
	}

	t.AtLeast = round(then)
	t.Gain = round(t.Gain)
	if knownNow {
		t.Now = new(round(now))
	}
	if knownThen {
		t.Predicted = new(t.AtLeast)
	}
	if limited {
		t.compareWith(l.capacity.WithDefaults())
	}
	if !t.Affected {
		loaded := t.Result == Tight || t.Result == Overloaded
		out := m.outOfService(l)
		if inUse := keepsClients || out == Unreliable; out != "" && !(inUse && loaded) {
			t.Result = out
		}
	}

	m.addOrigin(&t, l, loads)
	return t, true
}

// survives reports whether the site has an endpoint that is not lost, or has no endpoints yet.
func (s *site) survives(lost map[string]policy.Status) bool {
	return len(s.endpoints) == 0 || slices.ContainsFunc(s.endpoints, func(id string) bool {
		_, gone := lost[id]
		return !gone
	})
}

// known reports whether the loads that sum returns are exact, rather than lower bounds.
func (l *limit) known(loads siteLoads, changes []siteChange) (now, then bool) {
	now, then = true, true
	for _, i := range l.sites {
		known := loads[i].known || loads[i].idle
		now = now && known
		then = then && (known || changes[i].stays < negligible) && changes[i].unknown < negligible
	}
	return now, then
}

// tightened reports whether the change adds or lowers the capacity.
func (l *limit) tightened() bool {
	return l.capacity != nil && (l.former == nil || l.capacity.Limit < l.former.Limit)
}

// compareWith sets the target's limit and result from its capacity.
func (t *TargetLoad) compareWith(c policy.Capacity) {
	t.Limit = c.Limit
	switch {
	case t.Exceeds(c.High):
		t.Result = Overloaded
	case t.Predicted == nil:
		t.Result = Unknown
	case t.Exceeds(c.Low):
		t.Result = Tight
	default:
		t.Result = OK
	}
}

// margin is the factor by which a load must exceed another to count as larger. Like negligible, it is not round.
const margin = 1 + 3e-7/math.Pi

// Exceeds reports whether the load is certain to exceed a share of the target's limit.
func (t *TargetLoad) Exceeds(share float64) bool {
	return t.Limit > 0 && t.AtLeast > t.Limit*share*margin
}

// ReceivesIn reports whether the target gains clients in any of the pools.
func (t *TargetLoad) ReceivesIn(pools []string) bool {
	return slices.ContainsFunc(t.pools, func(p string) bool { return slices.Contains(pools, p) })
}

// round removes the rounding errors of long sums by keeping nine significant digits.
func round(v float64) float64 {
	if math.Abs(v) < 1e-9 {
		return 0
	}
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'g', 9, 64), 64)
	return v
}

// maxTargets is the number of targets that Trim keeps.
const maxTargets = 50

// Trim shortens the forecast's lists for display, and returns f.
func (f *Forecast) Trim() *Forecast {
	if n := len(f.Targets); n > maxTargets {
		f.Targets, f.More = f.Targets[:maxTargets], n-maxTargets
	}
	f.Unreported = f.Unreported[:min(len(f.Unreported), maxTargets)]
	f.Unmonitored = f.Unmonitored[:min(len(f.Unmonitored), maxTargets)]
	f.Inside = f.Inside[:min(len(f.Inside), maxTargets)]
	return f
}

// FormatLoad formats a load with about four significant digits, and without an exponent.
func FormatLoad(v float64) string {
	if v < 1000 {
		v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'g', 4, 64), 64)
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return strconv.FormatFloat(v, 'f', 0, 64)
}

// Describe states the predicted load of one of the forecast's targets, or what is missing to predict it.
func (f *Forecast) Describe(t *TargetLoad) string {
	load := FormatLoad(t.AtLeast)
	switch {
	case t.Predicted == nil && t.Result != Overloaded && len(f.Unreported) == 0 && len(f.Doubts) > 0:
		return fmt.Sprintf("the load of %s would be unknown, because %s", t.Target, f.Doubts[0])
	case t.Predicted == nil && t.Result != Overloaded:
		missing := f.Unreported[:min(len(f.Unreported), 3)]
		return fmt.Sprintf("the load of %s would be unknown, because none is reported for %s", t.Target, strings.Join(missing, ", "))
	case t.Limit == 0:
		return fmt.Sprintf("%s would carry %s, but its capacity is unknown", t.Target, load)
	case t.Predicted == nil:
		load = "at least " + load
	}

	text := fmt.Sprintf("%s would carry %s of %s", t.Target, load, FormatLoad(t.Limit))
	if t.Now != nil {
		text += " (now " + FormatLoad(*t.Now) + ")"
	}
	return text
}

// maxDescribed is the number of targets that a list of texts describes.
const maxDescribed = 5

// Warnings describes the affected targets that would be overloaded, or whose load is unknown.
func (f *Forecast) Warnings() (list []string) {
	for i := range f.Targets {
		switch t := &f.Targets[i]; {
		case !t.Affected || severity(t.Result) < severity(Unknown):
		case len(list) == maxDescribed:
			return append(list, "more regions or pools would be overloaded or have an unknown load; see meridian capacity")
		case t.Result == Overloaded:
			list = append(list, "overload: "+f.Describe(t)+", "+DescribeSources(f.Sources))
		default:
			list = append(list, f.Describe(t))
		}
	}

	return append(list, f.insideTexts()...)
}

// insideTexts says that inside clients would move, if any would.
func (f *Forecast) insideTexts() []string {
	if len(f.Inside) == 0 {
		return nil
	}
	return []string{"inside clients would leave " + strings.Join(f.Inside[:min(len(f.Inside), maxDescribed)], ", ") + ", and the load that they move is not predicted"}
}

// Check returns the forecast as the result and text of a drill's preflight check, with the loads to keep for its
// webhooks and report.
func (f *Forecast) Check() (result, text string, loads *policy.LoadForecast) {
	var texts []string
	loads = &policy.LoadForecast{Sources: f.Sources}
	for i := range f.Targets {
		t := &f.Targets[i]
		if !t.Affected || len(loads.Loads) == maxTargets {
			break
		}
		loads.Loads = append(loads.Loads, policy.PredictedLoad{Target: t.Target, Limit: t.Limit, Before: t.Now, Predicted: t.Predicted})
		if len(texts) < maxDescribed {
			texts = append(texts, f.Describe(t))
		}
	}

	if f.Result == Stranded {
		texts = append(texts, "some clients would get no answer")
	}

	texts = append(texts, f.insideTexts()...)
	if len(texts) == 0 {
		return policy.CheckOK, "no other region or pool would gain clients", nil
	}

	result = cmp.Or(map[string]string{OK: policy.CheckOK, Overloaded: policy.CheckFail}[f.Result], policy.CheckWarn)
	return result, strings.Join(texts, "; ") + "; " + DescribeSources(f.Sources), loads
}

// Report holds the forecasts for the loss of each region and provider.
type Report struct {
	Peak bool `json:"peak"` // the loads are those of the week's worst hour for each loss
	// Change is the forecast for the assumptions or the draft alone, or nil if there are none.
	Change  *Forecast   `json:"change,omitempty"`
	Losses  []*Forecast `json:"losses"`
	Assumed []string    `json:"assumed,omitempty"`
	Draft   string      `json:"draft,omitempty"`
	Missing []string    `json:"missing,omitempty"` // the nodes whose counts are missing
	Index   uint64      `json:"index"`
}

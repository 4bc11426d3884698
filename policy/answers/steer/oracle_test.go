package steer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/location"
)

// An oracle evaluates a service by the rules of docs/traffic/steering.md and docs/reference/configuration.md, one rule
// at a time, directly on the state and without regard to cost. It shares no code with the real evaluation.
type oracle struct {
	s              *policy.State
	domains        map[string]string // failure domains that count as down
	svc            *policy.Service
	family         policy.AnswerKind
	level          int                // 1 available; 2 with those without a verdict; 3 minAvailable waived; 4 undrained though down; 5 drained, not down; 6 drained and down
	regions        map[string]bool    // regions allowed by families: together; nil for all
	only           map[endpoint]bool  // the endpoints that an AAAA answer is confined to; nil for all
	orders         map[string][]uint8 // orders of the client-dependent branches, by path
	lastGoodCutoff int64              // at level 4: exclude endpoints that went down before this time
	findsOwn       bool               // see fromResort
	withheld       bool               // some branch's lastResort is nodata
}

type endpoint struct{ pool, name string }

// measured returns the verdict on an endpoint.
func (o *oracle) measured(p *policy.Pool, e *policy.Endpoint) policy.Status {
	if p.Monitor == "" {
		return policy.Unknown
	}
	v, _ := o.s.Verdicts.Get(p.Name + "/" + e.Name + "@" + p.Monitor)
	return v.Status
}

// status returns an endpoint's effective status: the forced one, else down if its failure domain is, else the measured
// one.
func (o *oracle) status(p *policy.Pool, e *policy.Endpoint) policy.Status {
	if forced := o.forced(p, e); forced != policy.Unknown {
		return forced
	}

	r, _ := o.s.Regions.Get(o.region(p, e))
	for _, id := range []string{"az/" + r.Spec.Name + "/" + e.AZ, "region/" + r.Spec.Name, "provider/" + r.Spec.Provider} {
		if o.domains[id] != "" {
			return policy.Down
		}
	}
	return o.measured(p, e)
}

// covering returns the active controls on an endpoint, in order of precedence.
func (o *oracle) covering(p *policy.Pool, e *policy.Endpoint) (list []policy.Control) {
	r, hasRegion := o.s.Regions.Get(o.region(p, e))
	for _, c := range o.s.Controls.All {
		covers := false
		switch c.Target {
		case "pool/" + p.Name, "endpoint/" + p.Name + "/" + e.Name, "service/" + o.svc.ID():
			covers = true
		case "region/" + r.Spec.Name, "provider/" + r.Spec.Provider, "az/" + r.Spec.Name + "/" + e.AZ:
			covers = hasRegion
		case "label/tier=" + e.Labels["tier"]:
			covers = e.Labels["tier"] != ""
		}

		if covers && c.Phase != policy.Planned && c.Phase != policy.Imminent && c.Phase != policy.Refused {
			list = append(list, c)
		}
	}

	source := map[policy.Source]int{policy.ByOperator: 0, policy.ByDrill: 1, policy.ByAutomation: 2}
	slices.SortFunc(list, func(a, b policy.Control) int {
		return cmp.Or(source[a.Source]-source[b.Source], cmp.Compare(b.CreatedAt, a.CreatedAt), strings.Compare(b.ID, a.ID))
	})
	return list
}

// isRamping reports whether a control is partway through a ramp.
func isRamping(c policy.Control) bool {
	return c.Phase == policy.Ramping || c.Phase == policy.Paused || c.Phase == policy.Returning
}

// keptPercent returns the percentage of clients that a control currently leaves its target.
func keptPercent(c policy.Control) int {
	switch {
	case c.Ramp != nil && c.Ramp.Done == 0:
		return 100
	case c.Ramp != nil:
		return c.Ramp.Steps[c.Ramp.Done-1]
	}
	return c.Share // 0 for a drain
}

// forced returns the status that a control forces on an endpoint, or Unknown. A force-up counts only if no control of
// higher precedence takes the endpoint out.
func (o *oracle) forced(p *policy.Pool, e *policy.Endpoint) policy.Status {
	out := o.excludingControls(p, e)
	for _, c := range o.covering(p, e) {
		switch c.Action {
		case policy.ForceUp:
			if len(out) == 0 {
				return policy.Up
			}
			return policy.Unknown
		case policy.ForceDown:
			return policy.Down
		}
	}

	return policy.Unknown
}

// excludingControls returns the controls that take an endpoint out and that no force-up outranks.
func (o *oracle) excludingControls(p *policy.Pool, e *policy.Endpoint) (list []policy.Control) {
	shares := 0
	for _, c := range o.covering(p, e) {
		switch {
		case c.Action == policy.ForceUp:
			return list
		case c.Action == policy.ForceDown, c.Action == policy.Drain && keptPercent(c) == 0, c.Action == policy.Share && keptPercent(c) == 0 && shares == 0:
			list = append(list, c)
		}
		if c.Action == policy.Share && !isRamping(c) {
			shares++
		}
	}

	return list
}

// shareOf returns the fraction of its clients that controls leave an endpoint: that of the first completed share, or
// less if a ramp outranks it.
func (o *oracle) shareOf(p *policy.Pool, e *policy.Endpoint) float64 {
	if o.drained(p, e) {
		return 1
	}

	keeps := 100
	var settled, up bool
	for _, c := range o.covering(p, e) {
		up = up || c.Action == policy.ForceUp
		switch {
		case keptPercent(c) == 0 || c.Action == policy.ForceUp || c.Action == policy.ForceDown:
		case c.Action == policy.Drain && !up, c.Action == policy.Share && !settled:
			keeps = min(keeps, keptPercent(c))
		}
		settled = settled || (c.Action == policy.Share && !isRamping(c) && (keptPercent(c) > 0 || !up))
	}

	return float64(keeps) / 100
}

// panics reports whether a pool is in panic mode: too few of the counted endpoints are up, but at least one that of
// accepts is.
func (o *oracle) panics(p *policy.Pool, of func(*policy.Endpoint) bool) bool {
	var all, up float64
	wanted := false
	for i := range p.Endpoints {
		if e := &p.Endpoints[i]; o.countsForPanic(p, e) {
			all++
			if o.status(p, e) == policy.Up {
				up++
				wanted = wanted || of(e)
			}
		}
	}
	return p.PanicThreshold > 0 && wanted && up/all < float64(p.PanicThreshold)/100
}

// countsForPanic reports whether an endpoint has a weight, has a verdict or is forced, and is not drained.
func (o *oracle) countsForPanic(p *policy.Pool, e *policy.Endpoint) bool {
	return weightOf(e.Weight) > 0 && !o.drained(p, e) && (o.measured(p, e) != policy.Unknown || o.forced(p, e) != policy.Unknown)
}

func (o *oracle) region(p *policy.Pool, e *policy.Endpoint) string {
	if e.Region != "" {
		return e.Region
	}
	return p.Region
}

func (o *oracle) drained(p *policy.Pool, e *policy.Endpoint) bool {
	return slices.ContainsFunc(o.excludingControls(p, e), func(c policy.Control) bool { return c.Action != policy.ForceDown })
}

func serves(e *policy.Endpoint, f policy.AnswerKind) bool {
	if f != policy.IPv4 && f != policy.IPv6 {
		return len(e.Records[f.String()]) > 0
	}
	if e.Hostname != "" {
		return true
	}
	return slices.ContainsFunc(e.Addrs(), func(a netip.Addr) bool { return a.Is4() == (f == policy.IPv4) })
}

// wants reports whether an endpoint may give the oracle's kind of answer.
func (o *oracle) wants(p *policy.Pool, e *policy.Endpoint) bool {
	return serves(e, o.family) && (o.only == nil || o.only[endpoint{p.Name, e.Name}])
}

// usable returns the endpoints of a pool that of accepts and that may serve at the oracle's level, after the rules for
// unknown endpoints and reserves.
func (o *oracle) usable(p *policy.Pool, of func(*policy.Endpoint) bool) []*policy.Endpoint {
	var list []*policy.Endpoint
	panics := o.panics(p, of)
	for i := range p.Endpoints {
		e := &p.Endpoints[i]
		down := o.status(p, e) == policy.Down && !(panics && o.countsForPanic(p, e))
		if since, fell := o.downSince(p, e); fell && since < o.lastGoodCutoff {
			continue
		}

		pending := p.Monitor != "" && o.measured(p, e) == policy.Unknown && o.forced(p, e) == policy.Unknown
		ok := map[int]bool{1: !down && !pending, 2: !down, 3: !down, 4: true, 5: !down, 6: true}[o.level]
		if of(e) && ok && (o.level >= 5 || !o.drained(p, e)) {
			list = append(list, e)
		}
	}

	asIfHealthy := o.level == 4 || o.level == 6
	if anyUp := slices.ContainsFunc(list, func(e *policy.Endpoint) bool { return o.status(p, e) == policy.Up }); anyUp && !asIfHealthy {
		list = slices.DeleteFunc(list, func(e *policy.Endpoint) bool { return o.status(p, e) == policy.Unknown })
	}
	if slices.ContainsFunc(list, func(e *policy.Endpoint) bool { return weightOf(e.Weight) > 0 }) {
		list = slices.DeleteFunc(list, func(e *policy.Endpoint) bool { return weightOf(e.Weight) == 0 })
	}
	return list
}

// downSince returns when an endpoint went down, by its verdict or by a control.
func (o *oracle) downSince(p *policy.Pool, e *policy.Endpoint) (since int64, fell bool) {
	switch o.forced(p, e) {
	case policy.Up:
		return 0, false
	case policy.Down:
		for _, c := range o.covering(p, e) {
			if c.Action == policy.ForceDown {
				return c.CreatedAt, true
			}
		}
	}

	v, _ := o.s.Verdicts.Get(p.Name + "/" + e.Name + "@" + p.Monitor)
	return v.Since, o.measured(p, e) == policy.Down
}

func weightOf(w *int) float64 {
	if w == nil {
		return 1
	}
	return float64(*w)
}

// mix combines distributions by weight, or equally if all weights are 0. Clients that one of them sheds go to those
// that shed none.
func mix(parts []map[endpoint]float64, weights []float64) map[endpoint]float64 {
	total := 0.0
	for _, w := range weights {
		total += w
	}

	shares := make([]float64, len(parts))
	left, whole := 0.0, 0.0
	for i, part := range parts {
		shares[i] = 1 / float64(len(parts))
		if total > 0 {
			shares[i] = weights[i] / total
		}
		if k := totalShare(part); k < 1-1e-9 {
			left += shares[i] * (1 - k)
		} else {
			whole += shares[i]
		}
	}

	out := map[endpoint]float64{}
	for i, part := range parts {
		share := shares[i]
		if totalShare(part) > 1-1e-9 && whole > 0 {
			share += left * share / whole
		}
		for e, p := range part {
			if share > 0 {
				out[e] += share * p
			}
		}
	}

	return out
}

// totalShare returns the sum of a distribution's probabilities.
func totalShare(d map[endpoint]float64) (total float64) {
	for _, e := range slices.SortedFunc(maps.Keys(d), func(a, b endpoint) int {
		return cmp.Or(strings.Compare(a.pool, b.pool), strings.Compare(a.name, b.name))
	}) {
		total += d[e]
	}
	return total
}

// overflowTo returns d with its remaining clients distributed according to then.
func overflowTo(d, then map[endpoint]float64) map[endpoint]float64 {
	out, left := maps.Clone(d), 1-totalShare(d)
	if len(d) == 0 {
		return then
	}

	for e, p := range then {
		if left >= 1e-6 { // ignore a negligible remainder
			out[e] += left * p
		}
	}
	return out
}

// eval returns the distribution of a branch, or nil if it is unavailable.
func (o *oracle) eval(s *policy.Steering, path string) map[endpoint]float64 {
	last := s.LastResort
	if s.Template != "" {
		t, _ := o.s.Templates.Get(s.Template)
		in := t.Spec.Steer
		if last != nil {
			in.LastResort = last
		}
		return o.eval(&in, path+" template")
	}

	if last == nil || o.level != 4 {
		d := o.inner(s, path)
		if len(d) == 0 && o.level > 4 && last != nil && last.Mode == "" {
			return o.fromResort(o.eval(&last.Steering, path+" resort"))
		}
		return d
	}

	outer := o.lastGoodCutoff
	defer func() { o.lastGoodCutoff = outer }()

	o.lastGoodCutoff = 0
	switch last.Mode {
	case policy.ResortNoData:
		d := o.inner(s, path) // a child may set withheld too
		o.withheld = o.withheld || len(d) > 0
		return nil
	case policy.ResortLastGood:
		var newest int64
		for name := range o.s.PoolsOf(&policy.Service{Steer: o.bare(*s)}) {
			p, _ := o.s.Pools.Get(name)
			for i := range p.Spec.Endpoints {
				e := &p.Spec.Endpoints[i]
				if since, fell := o.downSince(&p.Spec, e); fell && o.wants(&p.Spec, e) && !o.drained(&p.Spec, e) {
					newest = max(newest, since)
				}
			}
		}
		o.lastGoodCutoff = max(0, newest-int64(time.Minute))
	case "":
		for o.level = 1; o.level <= 4; o.level++ {
			if d := o.eval(&last.Steering, path+" resort"); len(d) > 0 {
				o.level = 4
				return d
			}
		}
		o.level = 4
	}

	return o.inner(s, path)
}

// fromResort returns the distribution of a last resort. While the oracle looks for a client's own endpoints, it replaces
// them with anyResort.
func (o *oracle) fromResort(d map[endpoint]float64) map[endpoint]float64 {
	if o.findsOwn && len(d) > 0 {
		return map[endpoint]float64{anyResort: totalShare(d)}
	}
	return d
}

// anyResort stands for the endpoints of a last resort.
var anyResort endpoint

// bare returns a tree with its templates expanded and its last resorts removed.
func (o *oracle) bare(s policy.Steering) policy.Steering {
	if s.Template != "" {
		t, _ := o.s.Templates.Get(s.Template)
		return o.bare(t.Spec.Steer)
	}

	s.LastResort = nil
	for _, list := range []*[]policy.Branch{&s.Failover, &s.Weighted, &s.Nearest, &s.Latency, &s.Geo} {
		*list = slices.Clone(*list)
		for i := range *list {
			(*list)[i].Steering = o.bare((*list)[i].Steering)
		}
	}

	if s.Default != nil {
		d := o.bare(*s.Default)
		s.Default = &d
	}
	return s
}

// inner is like eval, but ignores the branch's own lastResort.
func (o *oracle) inner(s *policy.Steering, path string) map[endpoint]float64 {
	if s.Pool != "" {
		return o.pool(s)
	}

	kind, children := s.Kind()
	order := make([]int, len(children))
	for i := range order {
		order[i] = i
	}

	if given, ok := o.orders[path]; ok {
		order = nil
		for _, j := range given {
			order = append(order, int(j))
		}
	}

	dist := make([]map[endpoint]float64, len(children))
	available := 0
	for _, i := range order {
		dist[i] = o.eval(&children[i].Steering, fmt.Sprintf("%s %d", path, i))
		if len(dist[i]) > 0 {
			available++
		}
	}

	if o.level <= 2 && o.only == nil && available < max(1, s.MinAvailable) {
		return nil
	}

	switch kind {
	case "failover", "geo":
		var d map[endpoint]float64
		for _, i := range order {
			d = overflowTo(d, dist[i])
		}
		return d
	case "nearest", "latency":
		var d map[endpoint]float64
		seen := map[int]bool{}
		for _, i := range order {
			if len(dist[i]) == 0 || seen[i] {
				continue
			}

			equals := func(j int) bool {
				a, b := &children[i], &children[j]
				return j == i || (!seen[j] && ((kind == "nearest" && o.samePlace(a, b)) || (kind == "latency" && a.Bias == b.Bias && o.place(a) == o.place(b) &&
					o.regionsOf(a) == o.regionsOf(b) && (o.place(a) != "" || o.regionsOf(a) != "[]"))))
			}

			group := map[int]bool{}
			for j := range children {
				group[j] = equals(j)
			}

			weighed := 0.0 // a reserve in the group serves only if the others are unavailable, and follows them
			for j := range children {
				if group[j] && len(dist[j]) > 0 {
					weighed += weightOf(children[j].Weight)
				}
			}

			for j := range children {
				seen[j] = seen[j] || (group[j] && (weighed == 0 || weightOf(children[j].Weight) > 0))
			}
			d = overflowTo(d, o.share(children, dist, func(j int) bool { return group[j] }))
		}

		return d
	case "weighted":
		return o.share(children, dist, func(int) bool { return true })
	}

	return nil
}

// share mixes the available children that in accepts by weight.
func (o *oracle) share(children []policy.Branch, dist []map[endpoint]float64, in func(int) bool) map[endpoint]float64 {
	var parts []map[endpoint]float64
	var weights []float64
	for i := range children {
		if len(dist[i]) > 0 && in(i) {
			parts = append(parts, dist[i])
			weights = append(weights, weightOf(children[i].Weight))
		}
	}
	return mix(parts, weights)
}

// samePlace compares explicit places, and those of single pools in one region. The generator produces no others.
func (o *oracle) samePlace(a, b *policy.Branch) bool {
	x, y := o.place(a), o.place(b)
	return x != "" && x == y && a.Bias == b.Bias
}

func (o *oracle) place(b *policy.Branch) string {
	if b.Place != nil {
		return b.Place.IATA
	}
	if b.Pool == "" {
		return ""
	}

	p, _ := o.s.Pools.Get(b.Pool)
	for i := range p.Spec.Endpoints {
		if r, ok := o.s.Regions.Get(o.region(&p.Spec, &p.Spec.Endpoints[i])); ok && r.Spec.Place != nil {
			return r.Spec.Place.IATA
		}
	}
	return ""
}

// regionsOf returns the regions in a branch, as text.
func (o *oracle) regionsOf(b *policy.Branch) string {
	seen := map[string]bool{}
	for name := range o.s.PoolsOf(&policy.Service{Steer: o.bare(b.Steering)}) {
		p, _ := o.s.Pools.Get(name)
		for i := range p.Spec.Endpoints {
			if r := o.region(&p.Spec, &p.Spec.Endpoints[i]); r != "" {
				seen[r] = true
			}
		}
	}
	return fmt.Sprint(slices.Sorted(maps.Keys(seen)))
}

// minAvailable returns the number of available endpoints that a pool requires.
func (o *oracle) minAvailable(p *policy.Pool) int {
	if share := p.MinAvailable.Share; share > 0 {
		return int(math.Ceil(float64(share) * float64(len(p.Endpoints)) / 100))
	}
	return max(1, p.MinAvailable.Count)
}

func (o *oracle) pool(s *policy.Steering) map[endpoint]float64 {
	obj, _ := o.s.Pools.Get(s.Pool)
	p := &obj.Spec
	if o.level <= 2 && len(o.usable(p, func(*policy.Endpoint) bool { return true })) < o.minAvailable(p) {
		return nil
	}

	panics := o.panics(p, func(e *policy.Endpoint) bool { return o.wants(p, e) })
	var list []*policy.Endpoint
	for _, e := range o.usable(p, func(e *policy.Endpoint) bool { return o.wants(p, e) }) {
		if o.regions == nil || o.regions[o.region(p, e)] {
			list = append(list, e)
		}
	}

	weight := func(e *policy.Endpoint) float64 {
		w := weightOf(e.Weight)
		if v, ok := o.s.Verdicts.Get(p.Name + "/" + e.Name + "@" + p.Monitor); ok && o.level != 4 && o.level != 6 && !panics && o.forced(p, e) == policy.Unknown {
			w *= float64(v.Ramp) / 100
		}
		return w
	}

	keeps := 0.0 // the largest share of any member
	reserves := !slices.ContainsFunc(list, func(e *policy.Endpoint) bool { return weight(e) > 0 })
	for _, e := range list {
		keeps = max(keeps, o.shareOf(p, e))
	}

	total, d := 0.0, map[endpoint]float64{}
	for _, e := range list {
		w := weight(e)
		if reserves {
			w = 1
		}
		d[endpoint{p.Name, e.Name}] = w * o.shareOf(p, e) / keeps
		total += w * o.shareOf(p, e) / keeps
	}

	for e := range d {
		d[e] *= keeps / total
	}
	return d
}

// scaledUp scales a distribution to sum to 1, since shed clients have nowhere else to go.
func scaledUp(d map[endpoint]float64) map[endpoint]float64 {
	total := totalShare(d)
	for e := range d {
		d[e] /= total
	}
	return d
}

// oracleAnswer returns the distribution of the best level that has one, and that level.
func oracleAnswer(w *world, svc *policy.Service, f policy.AnswerKind, orders map[string][]uint8) (map[endpoint]float64, int) {
	hasOneFamily := func(e *policy.Endpoint) bool { return serves(e, policy.IPv4) != serves(e, policy.IPv6) }
	if f == policy.IPv6 && svc.Families == "" && w.s.AnyEndpoint(svc, hasOneFamily) {
		return oracleFollowing(w, svc, orders)
	}
	return oracleAmong(w, svc, f, orders, nil)
}

// oracleFollowing is oracleAnswer for the AAAA answers of a service without the setting families.
func oracleFollowing(w *world, svc *policy.Service, orders map[string][]uint8) (map[endpoint]float64, int) {
	o := &oracle{s: w.s, domains: w.domains, svc: svc, family: policy.IPv6, level: 6, orders: orders, findsOwn: true}
	find := func(at endpoint) (*policy.Pool, *policy.Endpoint) {
		p := &w.s.Pools.Ref(at.pool).Spec
		return p, &p.Endpoints[slices.IndexFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.Name == at.name })]
	}
	works := func(d map[endpoint]float64, level int) bool {
		down := func(at endpoint) bool { return o.status(find(at)) == policy.Down }
		return level < 4 || (level == 4 && !slices.ContainsFunc(slices.Collect(maps.Keys(d)), down))
	}
	inIPv6Pool := func(at endpoint) bool {
		p, _ := find(at)
		return !slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return serves(&e, policy.IPv4) })
	}

	v4, level4 := oracleAmong(w, svc, policy.IPv4, orders, nil)
	alone, level6 := oracleAmong(w, svc, policy.IPv6, orders, nil)
	if len(v4) == 0 || (works(alone, level6) && (level4 > max(level6, 3) || !works(v4, level4))) {
		return alone, level6
	}

	only, failed := map[endpoint]bool{}, false
	for at := range alone {
		only[at] = inIPv6Pool(at)
	}
	for at := range v4 {
		only[at] = true
		p, picked := find(at)
		for i := range p.Endpoints {
			e := &p.Endpoints[i]
			if serves(e, policy.IPv6) && (!o.drained(p, e) || o.drained(p, picked)) && (weightOf(e.Weight) > 0 || weightOf(picked.Weight) == 0) {
				failed = failed || o.status(p, e) == policy.Down
				if !serves(e, policy.IPv4) {
					only[endpoint{p.Name, e.Name}] = true
				}
			}
		}
	}

	there, level := oracleAmong(w, svc, policy.IPv6, orders, only)
	if len(there) > 0 && level <= max(level4, 3) && (works(there, level) || level == 5) {
		return there, level
	}

	own := o.eval(&svc.Steer, "")
	ownsIPv6Pool := own[anyResort] == 0 && slices.ContainsFunc(slices.Collect(maps.Keys(own)), inIPv6Pool)
	worthTrying := func(at endpoint) bool { return o.status(find(at)) != policy.Down || inIPv6Pool(at) }
	dead := len(alone) > 0 && !works(alone, level6) && !slices.ContainsFunc(slices.Collect(maps.Keys(alone)), worthTrying)
	switch {
	case dead && works(v4, level4):
		return nil, 7
	case ownsIPv6Pool, works(v4, level4) && (failed || len(there) > 0):
		return alone, level6
	case len(there) == 0:
		return nil, 7
	}
	return there, level
}

// oracleAmong is like oracleAnswer, but no family follows the other. If only is not nil, just those endpoints may serve.
func oracleAmong(w *world, svc *policy.Service, f policy.AnswerKind, orders map[string][]uint8, only map[endpoint]bool) (map[endpoint]float64, int) {
	s := w.s
	of := map[policy.AnswerKind]bool{}
	for name := range s.PoolsOf(svc) {
		p, _ := s.Pools.Get(name)
		for i := range p.Spec.Endpoints {
			for k := range policy.AnswerKinds {
				of[k] = of[k] || serves(&p.Spec.Endpoints[i], k)
			}
		}
	}

	if !of[f] {
		return nil, 7
	}

	for level := 1; level <= 6; level++ {
		withheld := false
		run := func(f policy.AnswerKind, regions map[string]bool) map[endpoint]float64 {
			o := &oracle{s: s, domains: w.domains, svc: svc, family: f, level: level, regions: regions, only: only, orders: orders}
			d := o.eval(&svc.Steer, "")
			withheld = o.withheld
			return d
		}

		if svc.Families == policy.FamiliesTogether && of[policy.IPv4] && of[policy.IPv6] {
			both := map[string]bool{}
			count := map[string][2]bool{}
			for name := range s.PoolsOf(svc) {
				p, _ := s.Pools.Get(name)
				for _, family := range []policy.AnswerKind{policy.IPv4, policy.IPv6} {
					o := &oracle{s: s, domains: w.domains, svc: svc, level: level, family: family}
					for _, e := range o.usable(&p.Spec, func(e *policy.Endpoint) bool { return serves(e, family) }) {
						r := o.region(&p.Spec, e)
						c := count[r]
						c[family] = true
						count[r] = c
						both[r] = c[0] && c[1] && r != ""
						if !both[r] {
							delete(both, r)
						}
					}
				}
			}

			// Other types follow the addresses where they can, and never move them.
			if len(both) > 0 && len(run(policy.IPv4, both)) > 0 && len(run(policy.IPv6, both)) > 0 && len(run(f, both)) > 0 {
				return scaledUp(run(f, both)), level
			}
		}

		if d := run(f, nil); len(d) > 0 {
			return scaledUp(d), level
		}
		if withheld {
			return nil, 8
		}
	}

	return nil, 7
}

// drawWorld draws a random state with one service.
func drawWorld(t *rapid.T) (*world, *policy.Service) {
	w := newWorld()
	families := rapid.SampledFrom([][]string{{"4"}, {"6"}, {"4", "6", "46"}, {"4", "46", "46"}, {"cname", "4"}, {"cname", "4", "6", "46"}, {"46+MX", "46", "4+MX+TXT"}, {"+HTTPS", "4", "6+HTTPS"}, {"46+TXT"}, {"+MX", "+SRV"}}).Draw(t, "families")
	statuses := rapid.SampledFrom([][]string{{"up"}, {"down"}, {"unknown"}, {"up", "down", "unknown"}, {"up", "up", "down"}}).Draw(t, "statuses")
	drains := rapid.SampledFrom([]int{0, 0, 1, 3}).Draw(t, "drains")
	names := []string{"p", "q", "r", "s"}[:rapid.IntRange(1, 4).Draw(t, "pools")]
	for _, name := range names {
		region := rapid.SampledFrom([]string{"us", "us2", "eu", "ap", "nowhere", ""}).Draw(t, "region")
		n := rapid.IntRange(1, 4).Draw(t, "endpoints")
		var list []string
		for i := range n {
			status := rapid.SampledFrom(statuses).Draw(t, "status")
			text := fmt.Sprintf("%c %s %s", 'a'+i, status, rapid.SampledFrom(families).Draw(t, "family"))
			if w := rapid.SampledFrom([]string{"", "", "0", "1", "3"}).Draw(t, "weight"); w != "" {
				text += " w=" + w
			}
			if status == "up" {
				text += rapid.SampledFrom([]string{"", "", " ramp=10", " ramp=50"}).Draw(t, "ramp")
			}
			if status == "down" {
				text += rapid.SampledFrom([]string{"", " since=100", " since=130", " since=200"}).Draw(t, "since")
			}
			if region == "us" || region == "us2" { // these regions have the same place
				text += rapid.SampledFrom([]string{"", " in=us", " in=us2"}).Draw(t, "in")
			}

			text += rapid.SampledFrom([]string{"", "", " gold"}).Draw(t, "label")
			if drains > 0 {
				text += rapid.SampledFrom([]string{"", "", " drained"}).Draw(t, "drained")
			}
			list = append(list, text)
		}

		w.pool(name, region, rapid.SampledFrom([]int{0, 0, 1, 2, n}).Draw(t, "min"), list...)
		o, _ := w.s.Pools.Get(name)
		if rapid.IntRange(0, 7).Draw(t, "monitor") == 0 {
			o.Spec.Monitor = ""
		}

		o.Spec.PanicThreshold = units.Percent(rapid.SampledFrom([]int{0, 0, 34, 50, 100}).Draw(t, "panic"))
		if share := rapid.SampledFrom([]int{0, 0, 0, 1, 34, 50, 100}).Draw(t, "share"); share > 0 {
			o.Spec.MinAvailable = units.Amount{Share: units.Percent(share)}
		}
		w.s.Pools.Set(name, o)
	}

	for range drains {
		w.drain(rapid.SampledFrom([]string{"region/us", "region/eu", "region/ap", "provider/cloud-us2", "pool/p", "pool/q"}).Draw(t, "target"))
	}

	drawControls(t, w)
	if id := rapid.SampledFrom([]string{"", "", "region/us", "region/eu", "provider/cloud-us2"}).Draw(t, "out"); id != "" {
		w.domains = map[string]string{id: id + " counts as down"}
	}

	for i, name := range []string{"one", "two"} {
		tree := drawSteering(t, names, []string{"one"}[:i], 2)
		w.s.Templates.Set(name, policy.Object[policy.Template]{Spec: policy.Template{Name: name, Steer: tree}})
	}

	svc := &policy.Service{Name: dnszone.MustName("www.example.com"), Steer: drawSteering(t, names, []string{"one", "two"}, 3)}
	svc.Families = rapid.SampledFrom([]string{"", policy.FamiliesTogether, policy.FamiliesIndependent}).Draw(t, "families option")
	return w, svc
}

// drawControls adds controls of every kind, phase and age.
func drawControls(t *rapid.T, w *world) {
	for i := range rapid.SampledFrom([]int{0, 0, 1, 2, 4}).Draw(t, "controls") {
		c := policy.Control{
			ID: fmt.Sprintf("x%d", i), CreatedAt: rapid.Int64Range(0, 2).Draw(t, "at") * 100e9,
			Target: rapid.SampledFrom([]string{"region/us", "region/eu", "provider/cloud-us2", "pool/p", "pool/q", "endpoint/p/a", "endpoint/p/b", "label/tier=gold",
				"service/www.example.com", "service/other.example.com"}).Draw(t, "target"),
			Action: rapid.SampledFrom([]policy.Action{policy.Drain, policy.ForceUp, policy.ForceDown, policy.Share, policy.Share}).Draw(t, "action"),
			Source: rapid.SampledFrom([]policy.Source{policy.ByOperator, policy.ByOperator, policy.ByDrill, policy.ByAutomation}).Draw(t, "source"),
			Phase:  rapid.SampledFrom([]policy.Phase{policy.InForce, policy.InForce, policy.InForce, policy.Planned, policy.Imminent, policy.Refused}).Draw(t, "phase"),
		}
		if c.Action == policy.Share {
			c.Share = rapid.SampledFrom([]int{0, 20, 50, 100}).Draw(t, "kept")
		}

		if (c.Action == policy.Share || c.Action == policy.Drain) && c.Share < 50 && rapid.Bool().Draw(t, "ramp") {
			c.Ramp = &policy.Ramp{Steps: []int{60, 50, c.Share}, Done: rapid.IntRange(0, 3).Draw(t, "done")}
			c.Phase = rapid.SampledFrom([]policy.Phase{policy.Ramping, policy.Paused, policy.Returning}).Draw(t, "moving")
			if c.Ramp.Done == 3 {
				c.Phase = policy.InForce
			}
		}
		w.s.Controls.Set(c.ID, c)
	}
}

func drawSteering(t *rapid.T, pools, templates []string, depth int) policy.Steering {
	kinds := []string{"pool", "template", "failover", "weighted", "nearest", "latency", "geo"}
	if depth == 0 {
		kinds = kinds[:2]
	}
	if len(templates) == 0 {
		kinds = slices.DeleteFunc(slices.Clone(kinds), func(k string) bool { return k == "template" })
	}

	kind := rapid.SampledFrom(kinds).Draw(t, "kind")
	var s policy.Steering
	switch kind {
	case "pool":
		s.Pool = rapid.SampledFrom(pools).Draw(t, "pool")
	case "template":
		s.Template = rapid.SampledFrom(templates).Draw(t, "template")
	default:
		s = drawBranches(t, kind, pools, templates, depth)
	}

	switch rapid.IntRange(0, 15).Draw(t, "lastResort") {
	case 0:
		s.LastResort = &policy.LastResort{Mode: policy.ResortLastGood}
	case 1:
		s.LastResort = &policy.LastResort{Mode: policy.ResortNoData}
	case 2:
		s.LastResort = &policy.LastResort{Mode: policy.ResortAll}
	case 3:
		s.LastResort = &policy.LastResort{Steering: drawSteering(t, pools, nil, min(depth, 1))}
	}

	return s
}

func drawBranches(t *rapid.T, kind string, pools, templates []string, depth int) policy.Steering {
	var children []policy.Branch
	for range rapid.IntRange(1, 4).Draw(t, "children") {
		b := policy.Branch{Steering: drawSteering(t, pools, templates, depth-1)}
		if kind != "failover" && kind != "geo" {
			b.Weight = rapid.SampledFrom([]*int{nil, nil, new(0), new(2), new(5)}).Draw(t, "weight")
		}

		if kind == "nearest" || kind == "latency" {
			b.Bias = rapid.SampledFrom([]int{0, 0, 0, 50}).Draw(t, "bias")
			if b.Pool == "" || rapid.IntRange(0, 3).Draw(t, "given") == 0 {
				b.Place = &location.Place{IATA: rapid.SampledFrom([]string{"IAD", "FRA", "SIN"}).Draw(t, "place")}
			}
		}
		children = append(children, b)
	}

	s := policy.Steering{MinAvailable: rapid.SampledFrom([]int{0, 0, 1, 2, len(children)}).Draw(t, "branch min")}
	s.MinAvailable = min(s.MinAvailable, len(children))
	switch kind {
	case "failover":
		s.Failover = children
	case "weighted":
		s.Weighted = children
	case "nearest":
		s.Nearest = children
	case "latency":
		s.Latency = children
	case "geo":
		s.Geo = children
		if rapid.Bool().Draw(t, "default") {
			d := drawSteering(t, pools, templates, depth-1)
			s.Default = &d
		}
	}

	return s
}

// drawOrders draws an order for each client-dependent branch: of all its children, or of a subset for geo. It returns
// them in tree order for the evaluation, and by path for the oracle.
func drawOrders(t *rapid.T, s *policy.State, svc *policy.Service) (orders [][]uint8, at map[string][]uint8) {
	at = map[string][]uint8{}
	var walk func(b *policy.Steering, path string)
	walk = func(b *policy.Steering, path string) {
		if b.Template != "" {
			tree, _ := s.Templates.Get(b.Template)
			inner := tree.Spec.Steer
			if b.LastResort != nil {
				inner.LastResort = b.LastResort
			}
			walk(&inner, path+" template")
			return
		}

		kind, children := b.Kind()
		if kind == "nearest" || kind == "latency" || kind == "geo" {
			order := make([]uint8, len(children))
			for i := range order {
				order[i] = uint8(i)
			}

			order = rapid.Permutation(order).Draw(t, "order")
			if kind == "geo" {
				order = order[:rapid.IntRange(0, len(order)).Draw(t, "matches")]
			}

			orders = append(orders, order)
			at[path] = order
		}

		for i := range children {
			walk(&children[i].Steering, fmt.Sprintf("%s %d", path, i))
		}

		if r := b.LastResort; r != nil && r.Mode == "" {
			walk(&r.Steering, path+" resort")
		}
	}

	walk(&svc.Steer, "")
	return orders, at
}

// alwaysAnswers reports whether every client can reach all of a tree: it has no geo branch and only the default last
// resort.
func alwaysAnswers(n *Node) bool {
	if n.Kind == "geo" || (n.Resort != nil && n.Resort != defaultResort && n.Resort.Mode != policy.ResortAll) {
		return false
	}
	return !slices.ContainsFunc(n.Children, func(c *Node) bool { return !alwaysAnswers(c) })
}

// TestAgainstOracle compares the evaluation with the oracle, and checks the invariants of I-01: an answer is never
// empty, has no drained endpoint while an undrained one of its kind exists, and never mixes down endpoints with others.
func TestAgainstOracle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, svc := drawWorld(t)
		tree := w.treeOf(t, svc)
		tree.families = svc.Families            // as from feature.IPv4First
		tree.LegacyIPv6 = true                  // ipv6_test.go covers the other mode
		tree.PerFamily = true                   // as in the oracle; TestOneFormForAllFamilies covers the other mode
		if tree.aliases && svc.Families == "" { // no level lets IPv6 follow IPv4 in that mode
			svc.Families, tree.families = policy.FamiliesTogether, policy.FamiliesTogether
		}

		orders, at := drawOrders(t, w.s, svc)
		if len(orders) != len(tree.Ordered) {
			t.Fatalf("%d branches have an order, not %d", len(tree.Ordered), len(orders))
		}

		for f := range policy.AnswerKinds {
			want, level := oracleAnswer(w, svc, f, at)
			r := tree.Evaluate(f, Class{Orders: orders}, nil)
			ids := map[string]float64{}
			for e, p := range want {
				ids[e.pool+"/"+e.name] = p
			}

			if got := shares(r); int(r.Tier) != level || !approxEqual(got, ids) {
				t.Fatalf("%s: tier %d: %s\nthe oracle: tier %d: %s", f, r.Tier, formatShares(got), level, formatShares(ids))
			}
			checkInvariants(t, tree, f, r)
		}
	})
}

func checkInvariants(t *rapid.T, tree *Tree, f policy.AnswerKind, r Result) {
	exists, undrained := false, false
	for _, p := range tree.Pools {
		for i := range p.Members {
			exists = exists || p.Members[i].Has[f]
			undrained = undrained || (p.Members[i].Has[f] && p.Members[i].Drained == "")
		}
	}

	always := alwaysAnswers(tree.Root) && !(f == policy.IPv6 && tree.FollowsIPv4())
	if exists != (len(r.Picks) > 0) && always {
		t.Fatalf("%s: %d picks, though endpoints that have it exist: %v", f, len(r.Picks), exists)
	}

	sum := 0.0
	var live, down int
	seen := map[string]bool{}
	for _, p := range r.Picks {
		m := &p.Pool.Members[p.Member]
		sum += p.Probability
		if p.Probability <= 0 || seen[m.ID] || !m.Has[f] {
			t.Fatalf("%s: the pick %s of %v is there twice, impossible or of no use", f, m.ID, p.Probability)
		}

		seen[m.ID] = true
		if m.Drained != "" && undrained && always {
			t.Fatalf("%s: %s is served though drained, and not all is", f, m.ID)
		}

		if m.Status == policy.Down && !p.Pool.ServesInPanic(m, f) {
			down++
		} else {
			live++
		}
	}

	if len(r.Picks) > 0 && (sum < 1-1e-9 || sum > 1+1e-9) {
		t.Fatalf("%s: probabilities add up to %v", f, sum)
	}
	if live > 0 && down > 0 && always {
		t.Fatalf("%s: %s: what is down stands beside what is not", f, formatShares(shares(r)))
	}

	if down > 0 && always { // then no better endpoint may be left
		for _, p := range tree.Pools {
			for i := range p.Members {
				if m := &p.Members[i]; m.Has[f] && m.Status != policy.Down && (m.Drained == "" || !undrained) {
					t.Fatalf("%s: %s is left out for endpoints that are down", f, m.ID)
				}
			}
		}
	}
}

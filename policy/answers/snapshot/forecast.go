package snapshot

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/whatif"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
)

// Forecast predicts the loads after the compared change. now is the time on the state's clock.
func (c *Comparison) Forecast(now int64) *capacity.Forecast { return c.forecast(now).Trim() }

// forecast is like Forecast, but lists every target.
func (c *Comparison) forecast(now int64) *capacity.Forecast {
	loads := capacity.CurrentLoads(c.before.State, now)
	return c.model(c.after.world(), loads).Predict(loads)
}

// LossQuery selects the losses to predict.
type LossQuery struct {
	Targets []string // the targets to lose, one at a time; by default every region and provider
	Assume  []string // as in ExplainQuery
	Peak    bool     // use the loads of the week's worst hour for each loss
	Now     int64    // the time on the state's clock
}

// Losses predicts the loads after the compared change and the loss of each target.
func (c *Comparison) Losses(q LossQuery) (*capacity.Report, error) {
	s := c.after
	premises, err := whatif.Parse(s.State, q.Assume)
	if err != nil {
		return nil, err
	}

	for _, target := range premises.Targets { // a mistyped name must not pass for a harmless change
		if err := s.checkTarget(target); err != nil {
			return nil, err
		}
	}

	var targets []string
	for _, t := range q.Targets {
		if err := s.checkTarget(t); err != nil {
			return nil, err
		}
		targets = append(targets, policy.CanonicalTarget(t))
	}

	if targets == nil {
		targets = capacity.LossTargets(s.State)
	}

	loads := capacity.CurrentLoads(c.before.State, q.Now)
	m := c.model(s.worldAssuming(premises), loads)
	candidates := []capacity.Peak{{Loads: loads}}
	if q.Peak {
		candidates = append(candidates, c.demand.Peaks...)
	}

	r := &capacity.Report{Peak: q.Peak, Losses: m.Lose(targets, candidates), Assumed: q.Assume, Missing: c.demand.Missing, Index: c.before.State.Index}
	for _, f := range r.Losses {
		f.Trim()
	}

	if len(q.Assume) > 0 || c.before != c.after {
		r.Change = m.Lose([]string{""}, candidates)[0].Trim()
	}
	return r, nil
}

// checkTarget returns an error unless a target has an endpoint.
func (s *Snapshot) checkTarget(id string) error {
	t, err := policy.ParseTarget(policy.CanonicalTarget(id))
	if err != nil {
		return err
	}
	for range s.State.CoveredEndpoints(t) {
		return nil
	}
	return apierr.Errorf(apierr.NotFound, "there is no server in %s; check the name with meridian get pools", id)
}

// world returns the snapshot's pools and services for forecasts.
func (s *Snapshot) world() *capacity.World { return capacity.NewWorld(s.State, s.poolInputs(), s.pool) }

// worldAssuming is like world, but under some premises about the snapshot's state.
func (s *Snapshot) worldAssuming(premises *whatif.Premises) *capacity.World {
	statuses := premises.WorstStatuses()
	if premises.State == s.State {
		return s.world().Assuming(statuses)
	}

	// The compiled pools lack the assumed controls.
	inputs := s.poolInputs()
	inputs.Domains = health.DownDomains(premises.State, s.local.Down)
	return capacity.NewWorld(premises.State, inputs, nil).Assuming(statuses)
}

// model returns the model of the change from c.before to after, which has the configuration of c.after.
func (c *Comparison) model(after *capacity.World, loads capacity.Loads) *capacity.Model {
	type unitKey struct{ was, now serviceKey }
	blends, volumes := c.blends()
	capacity.ScaleVolumes(c.before.State, volumes, loads)
	tables := classTables{}
	return capacity.New(c.before.world(), after, func(id string) capacity.Clients {
		was, now := c.before.serviceByID(id), c.after.serviceByID(id)
		clients := tables.clients(c, blends[id], was, now)
		clients.Volume = volumes[id]
		if now != nil && !c.before.hasAutomationRule(was.Spec()) && !c.after.hasAutomationRule(now.Spec()) {
			clients.Key = unitKey{serviceKeyOf(was.Spec(), c.before.State.Feature), serviceKeyOf(now.Spec(), c.after.State.Feature)}
		}
		return clients
	})
}

// classTables holds a classTable for each pair of classifiers.
type classTables map[[2]*classifier]*classTable

// A classTable numbers the combinations of orders that clients have before and after a change. Unlike a classifier, it
// does not tell clients apart by the cost of their second choice.
type classTable struct {
	was, now  *classifier
	classes   []capacity.Class
	byPair    map[[2]uint16]int
	byOrders  map[string]int
	audiences map[origin]*capacity.Audience
}

// clients returns the audiences of a service. now is nil if the change deletes it.
func (tables classTables) clients(c *Comparison, b blend, was, now *Service) (clients capacity.Clients) {
	key := [2]*classifier{was.classifier, classifierOf(now)}
	t := tables[key]
	if t == nil {
		t = &classTable{was: key[0], now: key[1], byPair: map[[2]uint16]int{}, byOrders: map[string]int{}, audiences: map[origin]*capacity.Audience{}}
		tables[key] = t
	}

	for _, p := range b.parts {
		if t.audiences[p.origin] == nil {
			t.audiences[p.origin] = t.audience(c, p.origin, c.cohorts(p.origin, was, now))
		}
		clients.Audiences = append(clients.Audiences, capacity.WeightedAudience{Audience: t.audiences[p.origin], Share: p.share})
	}

	clients.Classes = t.classes
	return clients
}

// class returns the number of a pair of classes.
func (t *classTable) class(was, now uint16) int {
	i, ok := t.byPair[[2]uint16{was, now}]
	if ok {
		return i
	}

	class := capacity.Class{Before: t.was.orders[was]}
	if t.now != nil {
		class.After = t.now.orders[now]
	}

	name := fmt.Sprint(class)
	if i, ok = t.byOrders[name]; !ok {
		i, t.byOrders[name] = len(t.classes), len(t.classes)
		t.classes = append(t.classes, class)
	}

	t.byPair[[2]uint16{was, now}] = i
	return i
}

// audience groups cohorts by class.
func (t *classTable) audience(c *Comparison, o origin, cohorts []cohort) *capacity.Audience {
	a, places := &capacity.Audience{Source: o.source}, c.after.geo.Places()
	group := func(class int) *capacity.Group {
		i, ok := slices.BinarySearchFunc(a.Groups, class, func(g capacity.Group, class int) int { return g.Class - class })
		if !ok {
			a.Groups = slices.Insert(a.Groups, i, capacity.Group{Class: class})
		}
		return &a.Groups[i]
	}

	for _, k := range cohorts {
		g := group(t.class(k.was, k.now))
		g.Share += k.share
		g.Places = append(g.Places, capacity.Place{Place: &places[k.place], Share: k.share})
	}

	if o.source == capacity.Population && t.now != nil && t.was.key == t.now.key && c.before.State.Places.Sum() == c.after.State.Places.Sum() {
		for class := range t.was.orders { // the sample misses small and private networks, which may have their own pools
			group(t.class(uint16(class), uint16(class))).Share += fallbackShare * fallbackShare
		}
	}
	return a
}

// CoarseWeights returns the weights for the leader to commit: an entry by population for each layout, and one for each
// service with measured demand, the largest first. They are rounded, so that they seldom change.
func (c *Comparison) CoarseWeights() []policy.ClientWeights {
	blends, volumes := c.blends()
	least := math.Inf(1)
	for _, v := range volumes {
		least = min(least, v)
	}

	tables, layouts := classTables{}, map[*classifier]map[serviceKey]string{}
	coarse := func(key, layout string, b blend, svc *Service, volume float64) policy.ClientWeights {
		clients := tables.clients(c, b, svc, svc)
		shares := make([]float64, len(clients.Classes))
		for _, a := range clients.Audiences {
			for _, g := range a.Groups {
				shares[g.Class] += a.Share * g.Share
			}
		}

		w := policy.ClientWeights{Key: key, Layout: layout, Source: b.source(), Volume: roundBits(volume / least)}
		for i, share := range shares {
			w.Classes = append(w.Classes, policy.ClassWeight{Orders: clients.Classes[i].Before, Share: roundBits(share)})
		}

		slices.SortStableFunc(w.Classes, func(a, b policy.ClassWeight) int { return cmp.Compare(b.Share, a.Share) })
		w.Classes = w.Classes[:min(len(w.Classes), maxCoarseClasses)]
		return w
	}

	byLayout := map[string]policy.ClientWeights{}
	var measured []policy.ClientWeights
	for _, svc := range c.before.Services.All() {
		if layouts[svc.classifier] == nil {
			layouts[svc.classifier] = map[serviceKey]string{}
		}

		layout, ok := layouts[svc.classifier][serviceKeyOf(svc.Spec(), c.before.State.Feature)]
		if !ok {
			layout = capacity.Layout(c.before.fullTree(svc))
			layouts[svc.classifier][serviceKeyOf(svc.Spec(), c.before.State.Feature)] = layout
		}
		if _, ok := byLayout[layout]; !ok {
			byLayout[layout] = coarse("layout/"+layout, layout, blend{parts: []blendPart{{origin{source: capacity.Population}, 1}}}, svc, least)
		}
		if b := blends[svc.ID]; b.source() != capacity.Population {
			measured = append(measured, coarse("service/"+svc.ID, layout, b, svc, volumes[svc.ID]))
		}
	}

	slices.SortFunc(measured, func(a, b policy.ClientWeights) int {
		return cmp.Or(cmp.Compare(b.Volume, a.Volume), strings.Compare(a.Key, b.Key))
	})
	list := slices.SortedFunc(maps.Values(byLayout), func(a, b policy.ClientWeights) int { return strings.Compare(a.Key, b.Key) })
	list = append(list, measured...)
	return list[:min(len(list), policy.MaxClientWeights)]
}

// maxCoarseClasses limits the classes in one set of committed weights.
const maxCoarseClasses = 256

// roundBits rounds v to 8 significant bits.
func roundBits(v float64) float64 {
	fraction, exponent := math.Frexp(v)
	return math.Ldexp(math.Round(fraction*256)/256, exponent)
}

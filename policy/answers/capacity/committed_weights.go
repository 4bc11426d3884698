package capacity

import (
	"fmt"
	"hash/fnv"
	"math"
	"slices"
	"strconv"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// Layout identifies the client-dependent branches of a tree. Trees with the same layout divide clients into the same
// classes.
func Layout(t *steer.Tree) string {
	h := fnv.New64a()

	// Centroids may differ in their last bits between processors. The odd grid keeps round coordinates off its edges.
	coarse := func(degrees float64) int { return int(math.Floor(float64(degrees*math.Pi) + 1/math.E)) }
	for _, n := range t.Ordered {
		fmt.Fprint(h, n.Kind, n.Fence, n.Default, "(")
		for _, c := range n.Children {
			if c.Match != nil {
				fmt.Fprint(h, c.Match.CIDRs, c.Match.ASNs, c.Match.Subdivisions, c.Match.Countries, c.Match.Continents)
			}
			fmt.Fprint(h, c.Regions, c.Place.Bias, coarse(c.Place.Point.Lat), coarse(c.Place.Point.Lon), ";")
		}
	}

	return strconv.FormatUint(h.Sum64(), 16)
}

// WeightsNeeded reports whether a safety rule reads committed weights.
func WeightsNeeded(s *policy.State) bool {
	for _, o := range s.SafetyRules.Refs {
		if o.Spec.MaxLoad != 0 {
			return true
		}
	}
	return false
}

// Committed returns the forecast for a change of controls, from the weights and loads in the states alone. missing
// lists the services whose clients may move, but have no committed weights. The forecast leaves them out.
func Committed(before, after *policy.State) (f *Forecast, missing []string) {
	was, then := WorldOf(before), WorldOf(after)
	if before.Feature >= feature.EarlyLoadChecks {
		then.sharePools(was)
	}

	compared := compareServices(was, then)
	loads := CurrentLoads(after, after.Clock)
	type unitKey struct {
		steering
		weights string
	}

	byKey := map[string]Clients{}
	volumes := make(map[string]float64, len(compared))
	clients := make(map[string]Clients, len(compared))
	for id, o := range before.Services.Refs {
		key := steeringOf(&o.Spec)
		l := compared[id]
		w, ok := after.Weights.Get("service/" + id)
		if !ok || w.Layout != l.before {
			w, ok = after.Weights.Get("layout/" + l.before)
		}

		switch {
		case ok && l.before == l.after:
		case !l.ordered:
			w = policy.ClientWeights{Source: Population, Volume: 1, Classes: []policy.ClassWeight{{Share: 1}}}
		default:
			w = policy.ClientWeights{Key: "missing", Volume: 1}
			if l.changes {
				missing = append(missing, id)
			}
		}

		c, ok := byKey[w.Key]
		if !ok {
			c = clientsOf(&w)
			byKey[w.Key] = c
		}
		if before.Services.Sum() == after.Services.Sum() {
			c.Key = unitKey{key, w.Key}
		}
		clients[id], volumes[id] = c, w.Volume
	}

	ScaleVolumes(before, volumes, loads)
	return New(was, then, func(id string) Clients {
		c := clients[id]
		c.Volume = volumes[id]
		return c
	}).Predict(loads), missing
}

// steering is equal for services that steer alike.
type steering struct {
	id       policy.SteeringID
	families string
	answers  int
}

func steeringOf(svc *policy.Service) steering {
	return steering{svc.SteeringID(), svc.Families, svc.Answers}
}

// layouts describes a service's trees before and after a change.
type layouts struct {
	before, after string
	ordered       bool // a branch depends on the client
	changes       bool // a pool differs
	trees         [2]*steer.Tree
}

// compareServices returns the layouts of each service of was, and keeps the trees in the worlds for the model. A drain
// waits for this, so it uses all processors, and compares equal trees only once.
func compareServices(was, then *World) map[string]*layouts {
	var ids []string // of the services that stand for the others
	compared := make(map[string]*layouts, was.state.Services.Len())
	known := map[steering]*layouts{}
	for id, o := range was.state.Services.Refs {
		key, own := steeringOf(&o.Spec), was.ownControls[id] || then.ownControls[id]
		l := known[key]
		if l == nil || own {
			l, ids = new(layouts), append(ids, id)
		}
		if !own {
			known[key] = l
		}
		compared[id] = l
	}

	inChunks(len(ids), func(i int) { *compared[ids[i]] = compareTrees(was, then, ids[i]) })

	was.trees, then.trees = make(map[string]*steer.Tree, len(ids)), make(map[string]*steer.Tree, len(ids))
	for _, id := range ids {
		if trees := compared[id].trees; trees[0] != nil {
			was.trees[id], then.trees[id] = trees[0], trees[1]
		}
	}
	return compared
}

// compareTrees describes a service's trees in two worlds. It builds only one if the other can be derived from it.
func compareTrees(was, then *World, service string) (l layouts) {
	a := was.Tree(service)
	if a == nil {
		return l
	}

	var b *steer.Tree
	derived := len(a.Pools) > 0 && sameTrees(was.state, then.state)
	if derived {
		b = then.treeLike(service, a)
	} else {
		b = then.Tree(service)
	}
	if b == nil {
		return l
	}

	l = layouts{before: Layout(a), ordered: len(a.Ordered)+len(b.Ordered) > 0, changes: !slices.EqualFunc(a.Pools, b.Pools, (*steer.Pool).Equal), trees: [2]*steer.Tree{a, b}}
	l.after = l.before
	if !derived {
		l.after = Layout(b)
	}
	return l
}

// clientsOf converts committed weights.
func clientsOf(w *policy.ClientWeights) Clients {
	a := &Audience{Source: w.Source}
	c := Clients{Audiences: []WeightedAudience{{a, 1}}}
	for i, class := range w.Classes {
		c.Classes = append(c.Classes, Class{class.Orders, class.Orders})
		a.Groups = append(a.Groups, Group{Class: i, Share: class.Share})
	}
	return c
}

// ScaleVolumes replaces the volume of each service of s that has a reported load with that load, and converts the others
// to the same unit. Volumes stay positive.
func ScaleVolumes(s *policy.State, volumes map[string]float64, loads Loads) {
	load, volume := 0.0, 0.0
	for id := range s.Services.Refs {
		if v, ok := loads["service/"+id]; ok {
			load, volume = load+v, volume+volumes[id]
		}
	}

	if load == 0 {
		return
	}

	for id := range s.Services.Refs {
		if v, ok := loads["service/"+id]; ok {
			volumes[id] = max(v, load*1e-9)
		} else {
			volumes[id] = float64(volumes[id] * (load / volume))
		}
	}
}

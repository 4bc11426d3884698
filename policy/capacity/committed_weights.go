package capacity

import (
	"fmt"
	"hash/fnv"
	"math"
	"slices"
	"strconv"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/steer"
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
	loads := CurrentLoads(after, after.Clock)
	type steering struct {
		id       policy.SteeringID
		families string
		answers  int
	}

	type unitKey struct {
		steering
		weights string
	}

	type layouts struct {
		before, after string
		ordered       bool
		changes       bool
	}

	known := map[steering]layouts{}
	byKey := map[string]Clients{}
	volumes := map[string]float64{}
	clients := map[string]Clients{}
	for id, o := range before.Services.Refs {
		key := steering{o.Spec.SteeringID(), o.Spec.Families, o.Spec.Answers}
		l, ok := known[key]
		if own := was.ownControls[id] || then.ownControls[id]; !ok || own {
			l = layouts{}
			if a, b := was.Tree(id), then.Tree(id); a != nil && b != nil {
				l = layouts{Layout(a), Layout(b), len(a.Ordered)+len(b.Ordered) > 0, !slices.EqualFunc(a.Pools, b.Pools, (*steer.Pool).Equal)}
			}
			if !own {
				known[key] = l
			}
		}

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

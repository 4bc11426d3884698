package admission

import (
	"hash/maphash"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// This file follows package snapshot in what services share. Identically steered services are compiled once, and trees
// that sort clients alike have one classifier.

var seed = maphash.MakeSeed()

// mix extends a hash by a value.
func mix[T comparable](sum uint64, v T) uint64 {
	return maphash.Comparable(seed, [2]uint64{sum, maphash.Comparable(seed, v)})
}

// A sharing holds the names of the services that share nothing, because a safety rule for automation covers them. The
// empty name stands for all.
type sharing map[dnszone.Name]bool

func sharingOf(s *policy.State) sharing {
	except := sharing{}
	for _, o := range s.SafetyRules.Refs {
		if o.Spec.AppliesToActor(policy.ForAutomation) {
			except[o.Spec.Service] = true
		}
	}
	return except
}

// treeKey returns a number that is equal for services that share their compiled form.
func (except sharing) treeKey(id string, svc *policy.Service) uint64 {
	own := except[""] || except[svc.Name] || svc.Inside != nil
	for _, name := range svc.Names {
		own = own || except[name]
	}
	if own {
		return mix(0, id)
	}

	type settings struct {
		steering policy.SteeringID
		ttl      policy.TTL
		families string
		sticky   policy.Sticky
		answers  int
	}

	key := settings{steering: svc.SteeringID(), ttl: svc.TTLRange(feature.Latest), families: svc.Families, answers: svc.Answers}
	if svc.Sticky != nil {
		key.sticky = svc.Sticky.WithDefaults()
	}
	return maphash.Comparable(seed, key)
}

// A classifier identifies a way to sort clients. Its key is 0 for a tree that treats all clients alike.
type classifier struct {
	key       uint64
	places    int  // children that clients get by their place, up to maxPlaces
	byNetwork bool // it needs an address table however many classifiers there are
}

// maxPlaces is the number of places beyond which an address table hardly grows.
const maxPlaces = 2

// tableMiB returns the largest size of an address table that divides a state's geolocation data among places.
func tableMiB(s *policy.State, places int) int64 {
	if s.Geolocation() == policy.GeolocationSubdivisions {
		return [...]int64{1, 8, 20}[places]
	}
	return [...]int64{1, 4, 8}[places]
}

// A treeWalk collects what one side of a service needs, with its templates expanded.
type treeWalk struct {
	state  *policy.State
	onPool func(name string)

	size       size
	classifier classifier
}

// walk adds a branch and those below it, and returns a hash of where their pools are. The tree may be invalid, so walk
// stops where validation would refuse it.
func (w *treeWalk) walk(t *policy.Steering, depth int) (place uint64) {
	if depth > 2*policy.MaxDepth || w.size[branches] > 2*policy.MaxBranches {
		return 0
	}

	w.size[branches]++
	w.walkResort(t.LastResort, depth)
	kind, children := t.Kind()
	switch kind {
	case policy.BranchPool:
		w.onPool(t.Pool)
		return poolPlace(w.state, t.Pool)
	case policy.BranchTemplate:
		if o := w.state.Templates.Ref(t.Template); o != nil {
			return w.walk(&o.Spec.Steer, depth+1)
		}
	}

	for i := range children {
		b := &children[i]
		child := w.walk(&b.Steering, depth+1)
		if b.To != nil {
			child = w.walk(b.To, depth+1)
		}
		if b.Place != nil {
			lat, lon, _ := b.Place.Coordinates()
			child = mix(0, [2]float64{lat, lon})
		}

		if i == 0 {
			place = child
		} else if child != place {
			place = mix(place, child)
		}
		w.classify(kind, b, child)
	}
	return place
}

// walkResort adds a last resort, which may be nil.
func (w *treeWalk) walkResort(r *policy.LastResort, depth int) {
	if r != nil && r.Mode == "" {
		w.walk(&r.Steering, depth+1)
	}
}

// classify adds what a branch of the given kind needs to know of clients to choose one of its children.
func (w *treeWalk) classify(kind string, child *policy.Branch, place uint64) {
	c := &w.classifier
	switch m := child.Match; {
	case kind == policy.BranchNearest || kind == policy.BranchLatency:
		c.key = mix(mix(mix(c.key, kind), place), child.Bias)
		c.places = min(c.places+1, maxPlaces)
		c.byNetwork = c.byNetwork || kind == policy.BranchLatency
	case kind == policy.BranchGeo && m != nil:
		c.key = mixList(mixList(c.key, m.CIDRs), m.ASNs)
		c.key = mixList(mixList(mixList(c.key, m.Subdivisions), m.Countries), m.Continents)
		c.byNetwork = c.byNetwork || len(m.CIDRs)+len(m.ASNs) > 0
		if len(m.Subdivisions)+len(m.Countries)+len(m.Continents) > 0 {
			c.places = min(c.places+1, maxPlaces)
		}
		w.size[text] += stringBytes * int64(len(m.CIDRs)+len(m.ASNs)+len(m.Subdivisions)+len(m.Countries))
	}
}

// mixList extends a hash by a list.
func mixList[T comparable](sum uint64, list []T) uint64 {
	for _, v := range list {
		sum = mix(sum, v)
	}
	return mix(sum, len(list))
}

// poolPlace returns a hash that is equal for pools in the same place. That of a pool in several regions follows from its
// endpoints' regions and weights.
func poolPlace(s *policy.State, name string) uint64 {
	o := s.Pools.Ref(name)
	if o == nil {
		return 0
	}

	var centroid uint64
	region, mixed := o.Spec.Region, false
	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		own := e.RegionOr(&o.Spec)
		mixed = mixed || (i > 0 && own != region)
		region = own
		centroid = mix(mix(centroid, own), e.WeightOr1())
	}

	if mixed {
		return centroid
	}
	return mix(0, region)
}

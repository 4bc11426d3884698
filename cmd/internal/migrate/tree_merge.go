package migrate

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// mergeTrees adds the addresses and records of the second tree's endpoints to those of the first, for example to
// combine A and AAAA records. The trees must have the same branches in the same order, over pools with the same size,
// weights and monitors. Otherwise it changes nothing and returns the reason. The first tree gets new
// pools, because other trees may share the original ones.
func (b *builder) mergeTrees(first, second *policy.Steering) error {
	pairs := map[string]string{} // pool of second to its counterpart in first
	if err := pairPools(first, second, pairs); err != nil {
		return err
	}

	merged := map[string]policy.Pool{}
	for _, other := range slices.Sorted(maps.Keys(pairs)) {
		own := pairs[other]
		if own == other {
			continue
		}
		if _, twice := merged[own]; twice {
			return fmt.Errorf("the name's two record types, such as A and AAAA, group their endpoints differently: one type has the single pool %s where the other has two pools, so the pools cannot be merged", own)
		}

		p, err := mergePools(*b.findPool(own), b.findPool(other))
		if err != nil {
			return err
		}
		merged[own] = p
	}

	*first = replacePools(*first, func(name string) string {
		p, ok := merged[name]
		if !ok {
			return name
		}
		p.Name = b.poolBases[name]
		return b.addPool(p)
	})
	return nil
}

// pairPools maps each pool of second to its counterpart in first. It returns an error if the trees differ in anything
// but their pools.
func pairPools(first, second *policy.Steering, pairs map[string]string) error {
	kind, own := first.Kind()
	kind2, others := second.Kind()
	if r, other := lastResortTree(first.LastResort), lastResortTree(second.LastResort); r != nil && other != nil {
		if err := pairPools(r, other, pairs); err != nil {
			return err
		}
	}

	switch {
	case kind != kind2:
		return fmt.Errorf(`one of the name's record types (such as A) chooses its answer by the method "%s", but another (such as AAAA) by the method "%s"`, kind, kind2)
	case len(own) != len(others):
		return fmt.Errorf("the %s steering has %d branches (choices) for one record type and %d for the other", kind, len(own), len(others))
	case !reflect.DeepEqual(first.LastResort, second.LastResort) && (lastResortTree(first.LastResort) == nil || lastResortTree(second.LastResort) == nil):
		return fmt.Errorf("the two record types have different last resorts (what to answer when all endpoints are down)")
	case first.Fence != second.Fence || (first.Default == nil) != (second.Default == nil):
		return fmt.Errorf("the name's two record types, such as A and AAAA, fall back differently: only one of them has a default answer, or only one of them fails over to other locations")
	case kind == policy.BranchPool:
		if p, ok := pairs[second.Pool]; ok && p != first.Pool {
			return fmt.Errorf("the name's two record types, such as A and AAAA, group their endpoints differently: one type has the single pool %s where the other has two pools, %s and %s, so the pools cannot be merged", second.Pool, p, first.Pool)
		}
		pairs[second.Pool] = first.Pool
		return nil
	}

	for i := range own {
		x, y := own[i], others[i]
		x.Steering, y.Steering = policy.Steering{}, policy.Steering{}
		if !reflect.DeepEqual(x, y) {
			return fmt.Errorf(`the name's two record types, such as A and AAAA, have different "%[2]s" routing rules: rule number %[1]d must have the same weight, location, bias and matching clients for both types`, i+1, kind)
		}
		if err := pairPools(&own[i].Steering, &others[i].Steering, pairs); err != nil {
			return err
		}
	}

	return nil
}

// mergePools returns a copy of p in which each endpoint also has the addresses and records of its counterpart in q.
func mergePools(p policy.Pool, q *policy.Pool) (policy.Pool, error) {
	if len(p.Endpoints) != len(q.Endpoints) || p.MinAvailable != q.MinAvailable || p.Region != q.Region {
		return p, fmt.Errorf("pools %[1]s and %[3]s cannot be merged into one pool for both record types: they must have the same region, the same minimum of available endpoints and the same number of endpoints (they have %[2]d and %[4]d)", p.Name, len(p.Endpoints), q.Name, len(q.Endpoints))
	}
	if p.Monitor != q.Monitor {
		return p, fmt.Errorf("pools %s and %s have different monitors (health checks), so they cannot be merged into one pool for both record types", p.Name, q.Name)
	}

	p.Endpoints = slices.Clone(p.Endpoints)
	for i := range p.Endpoints {
		e, other := &p.Endpoints[i], &q.Endpoints[i]
		if e.Hostname != other.Hostname || e.WeightOr1() != other.WeightOr1() {
			return p, fmt.Errorf("endpoint number %d has a different weight or host name in pools %s and %s, so they cannot be merged into one pool for both record types", i+1, p.Name, q.Name)
		}

		addrs := append(slices.Clone(e.Addrs()), other.Addrs()...)
		records := maps.Clone(e.Records)
		for typ, list := range other.Records {
			if records == nil {
				records = map[string][]string{}
			}
			records[typ] = list
		}

		e.Records = records
		if e.Probe == nil {
			e.Probe = other.Probe
		}
		setAddresses(e, addrs...)
	}

	return p, nil
}

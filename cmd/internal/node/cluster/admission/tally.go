package admission

import (
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// A tally holds the size of a state, and the counts of shared things from which the size of a similar state follows.
// It can also hold the difference between two states.
type tally struct {
	size        size                 // without the parts that total adds
	trees       map[uint64]int32     // services by treeKey
	pools       map[string]int32     // uses in distinct trees, weighted by the length of their answers
	classifiers map[classifier]int32 // distinct trees

	byNetwork, byPlace [maxPlaces + 1]int64 // distinct classifiers, by their places
}

func newTally() *tally {
	return &tally{trees: map[uint64]int32{}, pools: map[string]int32{}, classifiers: map[classifier]int32{}}
}

const (
	checksPerHanging = 3    // a timeout is seldom more than a third of the interval
	maxHanging       = 8192 // the most probes that a node runs at once
)

// total returns the size of s, whose tally is t plus the difference d.
//
// Beyond snapshot.MaxDivided classifiers, those that go by place need no tables. As many count nevertheless, because a
// deletion may bring them back.
func (t *tally) total(s *policy.State, d *tally) size {
	sum := t.size
	sum.add(d.size, 1)
	sum[votes] = sum[checks] * int64(len(find.Vantages(s)))
	sum[hanging] = min(sum[checks]/checksPerHanging, maxHanging)

	left := int64(snapshot.MaxDivided)
	for places := maxPlaces; places >= 0; places-- {
		divided := min(left, t.byPlace[places]+d.byPlace[places])
		left -= divided

		// A change of places builds all tables again while the old ones serve. Those by place count less, because there are
		// few of them, and most are far from the largest size.
		sum[tables] += (t.byNetwork[places] + d.byNetwork[places]) * tableMiB(s, places) * 2
		sum[tables] += divided * tableMiB(s, places) * 3 / 2
	}
	return sum
}

// add adds a difference.
func (t *tally) add(d *tally) {
	t.size.add(d.size, 1)
	addCounts(t.trees, d.trees)
	addCounts(t.pools, d.pools)
	addCounts(t.classifiers, d.classifiers)

	for places := range maxPlaces + 1 {
		t.byNetwork[places] += d.byNetwork[places]
		t.byPlace[places] += d.byPlace[places]
	}
}

// addCounts adds the counts in more to those in counts, and deletes those that become 0.
func addCounts[K comparable](counts, more map[K]int32) {
	for key, n := range more {
		if counts[key] += n; counts[key] == 0 {
			delete(counts, key)
		}
	}
}

// diff returns the difference from the state that t counts to another. It visits only the objects that differ, and those
// that depend on them.
//
// Templates can make a small change expand without bounds. Unless enough is 0, diff stops counting trees once the
// difference is over that many bytes.
func (t *tally) diff(from, to *policy.State, enough int64) *tally {
	d := newTally()
	d.size = otherGrowth(from, to)

	for _, key := range union(to.Zones.Touched(from.Zones), to.Arrivals.Touched(from.Arrivals)) {
		d.size.add(zoneSize(from, key), -1)
		d.size.add(zoneSize(to, key), 1)
	}

	moved := map[string]bool{}
	for _, name := range touchedPools(from, to) {
		d.size.add(poolSize(from, name), -1)
		d.size.add(poolSize(to, name), 1)

		if uses := t.pools[name]; uses > 0 {
			d.size[answers] += int64(uses) * (poolAnswers(to, name) - poolAnswers(from, name))
			if poolPlace(from, name) != poolPlace(to, name) {
				moved[name] = true
			}
		}
	}

	was, is := sharingOf(from), sharingOf(to)
	ids := touchedServices(from, to, moved, !maps.Equal(was, is))
	for _, id := range ids {
		t.countService(d, from, was, id, -1)
	}
	for _, id := range ids {
		if enough == 0 || d.size[branches]*costs[branches].bytes <= enough {
			t.countService(d, to, is, id, 1)
		}
	}

	for name, uses := range d.pools {
		if uses != 0 {
			d.size[answers] += int64(uses) * poolAnswers(to, name)
		}
	}
	return d
}

// touchedPools returns the names of the pools whose size may differ between two states.
func touchedPools(from, to *policy.State) []string {
	var flattening []string
	if from.Zones.Sum() != to.Zones.Sum() || from.Resolutions.Sum() != to.Resolutions.Sum() {
		for name := range to.FlatteningPools {
			flattening = append(flattening, name)
		}
	}
	return union(to.Pools.Touched(from.Pools), flattening)
}

// touchedServices returns the IDs of the services whose trees may differ between two states, given the pools that have
// moved, and whether the states differ in their sharing.
func touchedServices(from, to *policy.State, moved map[string]bool, reshared bool) []string {
	touched := to.Services.Touched(from.Services)
	all := reshared || from.Templates.Sum() != to.Templates.Sum()
	if !all && len(moved) == 0 {
		return touched
	}

	usesMoved := func(svc *policy.Service) bool {
		for name := range from.PoolsOf(svc) {
			if moved[name] {
				return true
			}
		}
		return false
	}

	var affected []string
	for id, o := range from.Services.Refs {
		if all || usesMoved(&o.Spec) {
			affected = append(affected, id)
		}
	}
	return union(touched, affected)
}

// union returns the sorted elements of two sorted lists, each once.
func union(a, b []string) []string {
	if len(b) == 0 {
		return a
	}

	both := slices.Concat(a, b)
	slices.Sort(both)
	return slices.Compact(both)
}

// countService adds a service of s to the difference d if sign is 1, and subtracts it if sign is -1.
func (t *tally) countService(d *tally, s *policy.State, shared sharing, id string, sign int32) {
	o := s.Services.Ref(id)
	if o == nil {
		return
	}

	svc := &o.Spec
	d.size[services] += int64(sign)
	d.size[aliases] += int64(sign) * int64(len(svc.Names))
	if !count(t.trees, d.trees, shared.treeKey(id, svc), sign) {
		return
	}

	t.countTree(d, s, svc, &svc.Steer, svc.LastResort, sign)
	if svc.Inside != nil {
		t.countTree(d, s, svc, &svc.Inside.Steer, svc.Inside.LastResort, sign)
	}
}

// endpointsPerAnswer is how many endpoints in one answer double its size.
const endpointsPerAnswer = 16

// countTree is like countService, for one side of the first or last service that uses a tree.
func (t *tally) countTree(d *tally, s *policy.State, svc *policy.Service, tree *policy.Steering, resort *policy.LastResort, sign int32) {
	weight := 1 + int32(min(max(svc.Answers, 0), policy.MaxAnswers))/endpointsPerAnswer
	w := treeWalk{state: s, onPool: func(name string) { d.pools[name] += sign * weight }}
	w.walk(tree, 1)
	w.walkResort(resort, 1)
	d.size.add(w.size, int64(sign))

	if w.classifier.key == 0 || !count(t.classifiers, d.classifiers, w.classifier, sign) {
		return
	}

	d.size[classifiers] += int64(sign)
	if w.classifier.byNetwork {
		d.byNetwork[w.classifier.places] += int64(sign)
	} else {
		d.byPlace[w.classifier.places] += int64(sign)
	}
}

// count adds sign to a key's count in a difference, and reports whether that was the key's first or last use.
func count[K comparable](counts, difference map[K]int32, key K, sign int32) bool {
	before := counts[key] + difference[key]
	difference[key] += sign
	return (before > 0) != (before+sign > 0)
}

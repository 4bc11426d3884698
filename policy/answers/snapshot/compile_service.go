package snapshot

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

// compileService compiles a service without evaluating its answers. It returns old, the service's version in prev or
// nil, if none of its inputs changed.
func (s *Snapshot) compileService(prev *Snapshot, old *Service, id string, o *policy.Object[policy.Service]) (*Service, error) {
	pool := s.poolsOf(old, id, &o.Spec)
	if old != nil && old.spec == o && prev.State.Feature == s.State.Feature && !s.hasAutomationRule(&o.Spec) && !prev.hasAutomationRule(&o.Spec) &&
		s.canReuseClassifiers(prev) && (prev.rtt == s.rtt || !old.usesLatency) &&
		prev.State.Templates.Sum() == s.State.Templates.Sum() && (!old.hasCapacity() || s.sameDemand(prev, old)) && old.usesPools(pool) {
		for side := range old.sides {
			s.addClassifier(side.classifier)
		}
		return old, nil
	}

	key := serviceKeyOf(&o.Spec, s.State.Feature)
	shares := !s.hasOwnControls[id] && !s.hasAutomationRule(&o.Spec) && o.Spec.Inside == nil
	if like := s.interned[key]; like != nil && shares {
		return like.cloneAs(id, o), nil
	}

	svc, err := s.compileSide(prev, id, o, pool)
	if err == nil && o.Spec.Inside != nil {
		err = s.compileInside(prev, svc, pool)
	}
	if err != nil {
		return nil, err
	}
	if shares && !s.followsLoads(svc) {
		s.interned[key] = svc
	}

	return svc, nil
}

// compileSide compiles the tree in a service's steer key.
func (s *Snapshot) compileSide(prev *Snapshot, id string, o *policy.Object[policy.Service], pool func(name string) *steer.Pool) (*Service, error) {
	tree, err := steer.NewTree(s.State, &o.Spec, pool)
	if err != nil {
		return nil, err
	}

	ttl := o.Spec.TTLRange(s.State.Feature)
	svc := &Service{ID: id, Common: new(atomic.Value), TTL: uint32(ttl.Max), minTTL: uint32(ttl.Min), spec: o, tree: tree.Bare(), outcomes: &noOutcomes, classifier: s.classifierFor(prev, tree)}
	if o.Spec.Sticky != nil {
		k := o.Spec.Sticky.WithDefaults()
		svc.sticky = &k
	}

	svc.usesLatency = slices.ContainsFunc(tree.Ordered, func(n *steer.Node) bool { return n.Kind == policy.BranchLatency })
	for _, p := range tree.Pools {
		svc.aliases = svc.aliases || slices.ContainsFunc(p.Answers, func(a steer.Answers) bool { return a.CNAME != "" })
	}
	return svc, nil
}

// usesPools reports whether the service was compiled with exactly the pools that pool returns.
func (svc *Service) usesPools(pool func(name string) *steer.Pool) bool {
	return !slices.ContainsFunc(svc.Pools(), func(p *steer.Pool) bool { return pool(p.Name) != p })
}

// cloneAs returns a service that shares the compiled form of svc but has another ID and configuration.
func (svc *Service) cloneAs(id string, o *policy.Object[policy.Service]) *Service {
	other := &Service{compiled: svc.compiled}
	other.ID, other.spec = id, o
	return other
}

// refreshService returns the evaluated version of last for the current pools. Its classifier stays the same. It is the
// build function of s.Services, so queries may call it.
func (s *Snapshot) refreshService(_ int32, last *Service) *Service {
	if like, ok := s.evaluatedByTree.Load(last.tree); ok && like.(*Service).tree != last.tree && !s.hasOwnControls[last.ID] { // its pools have changed
		return like.(*Service).cloneAs(last.ID, last.spec)
	}

	pool := s.poolsOf(last, last.ID, &last.spec.Spec)
	if !last.usesPools(pool) {
		return s.evaluatedCopy(last, pool)
	}
	if !last.ready && last.evaluated.Load() == nil { // the first caller evaluates it for all snapshots that share it
		last.evaluated.CompareAndSwap(nil, s.evaluatedCopy(last, nil))
	}
	if evaluated := last.evaluated.Load(); evaluated != nil {
		return evaluated
	}

	return last
}

// evaluatedCopy returns a copy of last with its answers evaluated. If pool is not nil, it supplies new pools.
func (s *Snapshot) evaluatedCopy(last *Service, pool func(name string) *steer.Pool) *Service {
	if like, ok := s.evaluatedByTree.Load(last.tree); ok && !s.hasOwnControls[last.ID] {
		return like.(*Service).cloneAs(last.ID, last.spec)
	}

	svc := s.evaluatedSide(last, pool, nil)
	if last.inside != nil {
		svc.inside = s.evaluatedSide(last.inside, pool, svc.Sets)
		svc.Sets = svc.inside.Sets
	}

	if !s.hasOwnControls[last.ID] {
		if like, ok := s.evaluatedByTree.LoadOrStore(last.tree, svc); ok {
			return like.(*Service).cloneAs(last.ID, last.spec)
		}
	}
	return svc
}

// evaluatedSide is like evaluatedCopy for one side of a service. Its answer sets are appended to a copy of earlier.
func (s *Snapshot) evaluatedSide(last *Service, pool func(name string) *steer.Pool, earlier []AnswerSet) *Service {
	svc := last.cloneAs(last.ID, last.spec)
	svc.Common = new(atomic.Value)
	bare := last.tree
	if pool == nil {
		svc.tree = s.fullTree(last)
	} else {
		svc.tree = s.rebuildTree(last, pool)
		svc.tree.ApplySafetyRules(s.State, last.Spec())
		bare = svc.tree.Bare()
	}

	s.evaluate(svc, earlier...)
	svc.tree = bare
	return svc
}

// fullTree rebuilds a service's tree with its branches. A compiled service keeps only the bare tree.
func (s *Snapshot) fullTree(svc *Service) *steer.Tree {
	pools, _ := svc.poolsAssuming(nil)
	tree := s.rebuildTree(svc, pools)
	if svc.tree.Kept != nil {
		tree.ApplySafetyRules(s.State, svc.Spec())
	}
	return tree
}

// rebuildTree builds the tree of a service that has been compiled before, with the same templates and pool names.
func (s *Snapshot) rebuildTree(svc *Service, pool func(name string) *steer.Pool) *steer.Tree {
	tree, err := steer.Build(svc.Spec(), s.State.Feature, pool, s.State.Template)
	if err != nil {
		panic("snapshot: a compiled service cannot be built again: " + err.Error())
	}
	return tree
}

// buildClassifiers builds the classes of every new classifier.
func (s *Snapshot) buildClassifiers() {
	for _, g := range s.classifiers {
		if g.orders == nil {
			g.build(s.foldParts())
		}
	}
}

// evalScratch holds reusable buffers for evaluating a service.
type evalScratch struct {
	known   map[setKey]int32
	sets    []AnswerSet
	classes []steer.WeightedClass
	bands   []steer.Band
	table   outcomeTable
}

var evalScratchPool = sync.Pool{New: func() any { return &evalScratch{known: map[setKey]int32{}} }}

// evaluate computes a service's answer sets, and the outcome for each kind of answer and client class. The sets
// start with earlier, which no outcome uses.
func (s *Snapshot) evaluate(svc *Service, earlier ...AnswerSet) {
	w := evalScratchPool.Get().(*evalScratch)
	clear(w.known)
	b := outcomeBuilder{svc: svc, known: w.known}
	svc.Sets, svc.shares = append(w.sets[:0], earlier...), nil
	w.classes = s.appendWeightedClasses(w.classes[:0], svc, svc.tree)

	// Each band sheds as it would if it had all clients.
	bandsShed := svc.tree.HasMoves() && svc.tree.HasCapacity() && svc.tree.Sheds(s.State)
	classesOf := map[*steer.Tree][]steer.WeightedClass{svc.tree: w.classes}

	for k := range policy.AnswerKinds {
		list := w.table[k][:0]
		for i := 0; i < len(w.classes) && svc.tree.Serves[k]; i++ {
			shed := bandsShed || sheds(&w.classes[i])
			if first := int(svc.classifier.firstAlike[i]); first < i && !shed && !sheds(&w.classes[first]) {
				list = append(list, list[first])
				continue
			}

			w.bands = svc.tree.AppendBands(w.bands[:0], k, w.classes[i].Class)
			if s.State.Controls.Len() > 0 && s.State.Feature >= feature.GradualMoves {
				svc.shares = steer.AddShareEffects(svc.shares, w.bands)
			}

			list = append(list, b.classOutcome(w.bands, k, func(tree *steer.Tree) []steer.Overflow {
				if !shed {
					return nil
				}
				if classesOf[tree] == nil {
					classesOf[tree] = s.appendWeightedClasses(nil, svc, tree)
				}
				return classesOf[tree][i].Overflows
			}))
		}
		w.table[k] = list
	}

	w.sets, svc.Sets = svc.Sets, append([]AnswerSet(nil), svc.Sets...)
	svc.outcomes, svc.ready = svc.classifier.outcomes.intern(&w.table), true
	evalScratchPool.Put(w)
}

// sheds reports whether any part of a class is shed.
func sheds(c *steer.WeightedClass) bool { return c.Shed != nil || len(c.Overflows) > 0 }

// hasAutomationRule reports whether a safety rule for automation covers a service. Its answers then depend on more than
// its pools.
func (s *Snapshot) hasAutomationRule(svc *policy.Service) bool {
	for _, o := range s.State.SafetyRules.All {
		if o.Spec.AppliesToActor(policy.ForAutomation) && o.Spec.CoversService(svc) {
			return true
		}
	}
	return false
}

// appendWeightedClasses appends a service's client classes to list, which must be empty, with the share of each that the
// overloaded pools of a tree shed. If the tree has moves, that is left to the trees of its bands.
func (s *Snapshot) appendWeightedClasses(list []steer.WeightedClass, svc *Service, tree *steer.Tree) []steer.WeightedClass {
	g := svc.classifier
	for i := range g.orders {
		list = append(list, steer.WeightedClass{Orders: g.orders[i], Weight: g.weight[i], Extra: g.extraCost[i]})
	}

	switch {
	case !tree.HasCapacity() || tree.HasMoves():
	case s.State.Feature >= feature.Shedding:
		tree.AddOverflows(s.State, list, firstKind(tree))
	default:
		tree.Shed(list, firstKind(tree), s.demand(svc.ID))
	}
	return list
}

// demand returns a service's share in the load of its pools.
func (s *Snapshot) demand(service string) steer.Demand {
	l := s.serviceLoad(service)
	return steer.Demand{Load: l.Value, Known: l.Target != "", Sharers: s.dependentCount}
}

// followsLoads reports whether a service's answers depend on its own load, and on the other services of its pools.
func (s *Snapshot) followsLoads(svc *Service) bool {
	return s.State.Feature < feature.Shedding && svc.hasCapacity()
}

// sameDemand reports whether a service of prev sheds as before, if its pools are the same.
func (s *Snapshot) sameDemand(prev *Snapshot, svc *Service) bool {
	if !s.followsLoads(svc) {
		return true
	}

	otherSharers := func(p *steer.Pool) bool { return prev.dependentCount(p.Name) != s.dependentCount(p.Name) }
	return prev.serviceLoad(svc.ID) == s.serviceLoad(svc.ID) && !slices.ContainsFunc(svc.Pools(), otherSharers)
}

// serviceLoad returns the load reported for a service, or the zero Load if there is none.
func (s *Snapshot) serviceLoad(service string) feed.Load {
	l, _ := s.State.Loads.Get("service/" + service)
	l.At, l.MaxAge = 0, 0 // the age matters only for expiry
	return l
}

// Regions returns the sorted regions of the service's current answers, over all classes and kinds.
func (svc *Service) Regions() []string {
	seen := map[string]bool{}
	for side := range svc.sides {
		for k := range side.outcomes {
			for _, o := range side.outcomes[k] {
				for _, i := range o.sets {
					for _, r := range svc.Sets[i].Regions {
						seen[r] = true
					}
				}
			}
		}
	}

	return slices.Sorted(maps.Keys(seen))
}

package policy

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// The kinds of branch. Each is named after its key in the document.
const (
	BranchPool     = "pool"
	BranchTemplate = "template"
	BranchFailover = "failover"
	BranchWeighted = "weighted"
	BranchNearest  = "nearest"
	BranchLatency  = "latency"
	BranchGeo      = "geo"
)

// branchKind ties a kind of branch to its field in a Steering.
type branchKind struct {
	name     string
	target   *string   // for a kind that refers to an object
	children *[]Branch // for the others
}

// kinds returns every kind of branch, with its field in s.
func (s *Steering) kinds() [7]branchKind {
	return [...]branchKind{
		{name: BranchPool, target: &s.Pool},
		{name: BranchTemplate, target: &s.Template},
		{name: BranchFailover, children: &s.Failover},
		{name: BranchWeighted, children: &s.Weighted},
		{name: BranchNearest, children: &s.Nearest},
		{name: BranchLatency, children: &s.Latency},
		{name: BranchGeo, children: &s.Geo},
	}
}

// isSet reports whether the Steering sets this kind's field.
func (k branchKind) isSet() bool {
	if k.target != nil {
		return *k.target != ""
	}
	return *k.children != nil
}

// Kind returns the name of the branch's kind and its children. A pool or template has none. The default of a geo branch
// is its last child, and the only one without a match.
func (s *Steering) Kind() (kind string, children []Branch) {
	for _, k := range s.kinds() {
		switch {
		case !k.isSet():
		case k.children == nil:
			return k.name, nil
		case k.name == BranchGeo && s.Default != nil:
			return k.name, append(slices.Clip(s.Geo), Branch{Steering: *s.Default})
		default:
			return k.name, *k.children
		}
	}
	return "", nil
}

// ChildLists returns pointers to the lists of children, one for each kind of branch that has them.
func (s *Steering) ChildLists() (lists [5]*[]Branch) {
	n := 0
	for _, k := range s.kinds() {
		if k.children != nil {
			lists[n] = k.children
			n++
		}
	}
	return lists
}

// branchKindNames lists the kinds of branch for messages: "pool, template, ... and geo".
func branchKindNames() string {
	var names []string
	for _, k := range new(Steering).kinds() {
		names = append(names, k.name)
	}
	return message.Series(names, len(names))
}

package dnszone

import (
	"strings"
)

// AttributeLeaves finds the names that exist only because of attribute leaves below them, such as _acme-challenge (RFC
// 8552). It scans each subtree once, so the zone must not change while it is in use.
type AttributeLeaves struct {
	owners    *OwnerTable
	apex      Name
	enclosers map[Name]bool // the results of onlyAttributeLeaves
}

// NewAttributeLeaves returns an AttributeLeaves for the owners of the zone at apex.
func NewAttributeLeaves(owners *OwnerTable, apex Name) *AttributeLeaves {
	return &AttributeLeaves{owners, apex, map[Name]bool{}}
}

// DisplacedWildcard reports whether name exists only because of attribute leaves. If so, it returns the wildcard that
// would answer name without them. That wildcard may not exist.
func (a *AttributeLeaves) DisplacedWildcard(name Name) (wildcard Name, ok bool) {
	if name == a.apex || name[1] == '_' || name.Wildcard() || !onlyAttributeLeaves(a.owners, name) {
		return "", false
	}
	encloser := name.Parent()
	for encloser != a.apex && a.enclosesOnlyLeaves(encloser) {
		encloser = encloser.Parent()
	}
	return encloser.WildcardChild(), true
}

// enclosesOnlyLeaves is like onlyAttributeLeaves, but caches the result.
func (a *AttributeLeaves) enclosesOnlyLeaves(name Name) bool {
	only, ok := a.enclosers[name]
	if !ok {
		only = onlyAttributeLeaves(a.owners, name)
		a.enclosers[name] = only
	}
	return only
}

// WildcardChild returns the wildcard directly below n, which must leave room for another label.
func (n Name) WildcardChild() Name { return "\x01*" + n }

// onlyAttributeLeaves reports whether name exists, and all data at and below it is under a label that starts with an
// underscore.
func onlyAttributeLeaves(owners *OwnerTable, name Name) (only bool) {
	top := name.Key()
	owners.Ascend(top, func(key string, o *Owner) bool {
		below, ok := strings.CutPrefix(key, top)
		if !ok {
			return false
		}
		only = (len(o.RRsets) == 0 && o.Service == 0) || strings.HasPrefix(below, "_") || strings.Contains(below, "\x00_")
		return only
	})
	return only
}

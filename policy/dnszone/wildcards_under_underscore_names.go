package dnszone

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy/cowtree"
)

// DisplacedWildcard reports whether name exists only because of attribute leaves below it, such as _acme-challenge (RFC
// 8552). If so, it returns the wildcard that would answer name without them. That wildcard may not exist.
func DisplacedWildcard(owners *cowtree.Tree[*Owner], apex, name Name) (wildcard Name, ok bool) {
	if name == apex || name[1] == '_' || name.Wildcard() || !onlyAttributeLeaves(owners, name) {
		return "", false
	}
	encloser := name.Parent()
	for encloser != apex && onlyAttributeLeaves(owners, encloser) {
		encloser = encloser.Parent()
	}
	return encloser.WildcardChild(), true
}

// WildcardChild returns the wildcard directly below n, which must leave room for another label.
func (n Name) WildcardChild() Name { return "\x01*" + n }

// onlyAttributeLeaves reports whether name exists, and all data at and below it is under a label that starts with an
// underscore.
func onlyAttributeLeaves(owners *cowtree.Tree[*Owner], name Name) (only bool) {
	top := name.Key()
	owners.Ascend(top, func(key string, o *Owner) bool {
		below, ok := strings.CutPrefix(key, top)
		if !ok {
			return false
		}
		only = len(o.RRsets) == 0 && o.Service == 0 || strings.HasPrefix(below, "_") || strings.Contains(below, "\x00_")
		return only
	})
	return only
}

package document

import "github.com/meridian-gtm/meridian/policy"

// Merge returns base with the objects of over added. Each replaces the whole object of the same kind and name. Each
// list is sorted by name, as in policy.State.Config. The result shares data with both arguments, which must not be
// modified. Nil is an empty configuration. An object that over has twice stays duplicated, for Validate to report.
func Merge(base, over *policy.Config) *policy.Config {
	base, over = canonical(base), canonical(over)
	merged := new(policy.Config)
	for _, k := range policy.ObjectKinds {
		replaced := map[string]bool{}
		for name := range k.In(over) {
			replaced[name] = true
		}

		for name, o := range k.In(base) {
			if !replaced[name] {
				k.Add(merged, o)
			}
		}

		for _, o := range k.In(over) {
			k.Add(merged, o)
		}
		k.Sort(merged)
	}

	return merged
}

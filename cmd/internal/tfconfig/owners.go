package tfconfig

import (
	"cmp"
	"maps"
)

// The owners that the provider writes unless it is configured otherwise. An endpoint resource adds EndpointOwnerSuffix,
// because a write of a pool keeps only those endpoints whose owner differs from the pool's.
const (
	DefaultOwner        = "terraform"
	EndpointOwnerSuffix = "/endpoint"
)

const ownerKey = "owner"

// Owned is an object as the API returns it, with the owner set apart.
type Owned struct {
	Object Object
	Owner  string
	// Foreign holds the endpoints of a pool that have an owner of their own, as objects of the endpoint resource.
	// Object does not list them.
	Foreign []Owned
}

// SplitOwner removes the owners from an object of the configuration document, and from its endpoints.
func SplitOwner(o Object) Owned {
	out := Owned{Object: maps.Clone(o)}
	out.Owner, _ = o[ownerKey].(string)
	delete(out.Object, ownerKey)

	if list, ok := o["endpoints"].([]any); ok {
		own := []any{}
		for _, item := range list {
			item, _ := item.(Object)
			if e := SplitOwner(item); cmp.Or(e.Owner, out.Owner) == out.Owner {
				own = append(own, e.Object)
			} else {
				e.Object["pool"] = o["name"]
				out.Foreign = append(out.Foreign, e)
			}
		}
		out.Object["endpoints"] = own
	}

	return out
}

package change

import (
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// RecordEntryPoints records where the nodes have found some names to lead.
type RecordEntryPoints struct {
	Found  map[string]policy.EntryPoint `json:"found,omitempty"`  // by key; Since is ignored
	Unused []string                     `json:"unused,omitempty"` // the keys that no service has any more
}

func (b RecordEntryPoints) apply(tx *txn) error {
	for _, key := range slices.Sorted(maps.Keys(b.Found)) {
		found := b.Found[key]
		was, known := tx.EntryPoints.Get(key)
		switch {
		case found.Elsewhere == "":
			found.Since = 0
		case !known: // it was dismissed during the lookup
			continue
		case was.Elsewhere == "":
			found.Since = tx.Clock
		default:
			found.Since = was.Since
		}
		tx.EntryPoints.Set(key, found)
	}

	for _, key := range b.Unused {
		tx.EntryPoints.Delete(key)
	}
	return nil
}

// DismissBypass forgets that a host or zone has led to the cluster, which ends the warning that it no longer does.
type DismissBypass struct {
	Name string `json:"name"`
}

func (b DismissBypass) apply(tx *txn) error {
	before := tx.EntryPoints.Len()
	for _, key := range []string{policy.HostEntry + b.Name, policy.ZoneEntry + b.Name} {
		if p, _ := tx.EntryPoints.Get(key); p.Elsewhere != "" {
			tx.EntryPoints.Delete(key)
		}
	}

	if tx.EntryPoints.Len() == before {
		return apierr.Errorf(apierr.NotFound, "there is no warning that %q leads elsewhere; give the host or zone as meridian status names it", b.Name)
	}
	return nil
}

// restoreEntryPoints gives a new cluster the hosts of a backup. It leaves out the zones, which led to other nodes.
func (tx *txn) restoreEntryPoints(from *policy.State) {
	for key, p := range from.EntryPoints.All {
		if tx.Feature >= feature.Bypasses && strings.HasPrefix(key, policy.HostEntry) {
			tx.EntryPoints.Set(key, p)
		}
	}
}

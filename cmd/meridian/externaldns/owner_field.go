package externaldns

import (
	"context"
	"fmt"

	"github.com/meridian-gtm/meridian/policy/feature"
)

// ownerName is the owner of the pools, endpoints and services that the provider creates. All providers share it, because
// several Kubernetes clusters can feed one name. The claim labels tell their records apart.
const ownerName = "external-dns"

// isForeign reports whether an owner field names somebody other than the provider.
func isForeign(owner *string) bool { return owner != nil && *owner != ownerName }

// refreshOwner makes the provider mark what it creates, once the cluster's feature level allows that. The level never
// falls.
func (m *mirror) refreshOwner(ctx context.Context) error {
	if m.owner != nil {
		return nil
	}
	var status struct{ Feature struct{ Level int } }
	if _, err := m.cluster.Get(ctx, "/cluster", &status); status.Feature.Level == 0 {
		return err
	}
	if status.Feature.Level >= feature.Owners {
		m.owner = new(ownerName)
	}
	return nil
}

// warnOfForeign adds a warning that something is left alone, if it has another owner.
func (b *batchBuilder) warnOfForeign(what string, owner *string) {
	if isForeign(owner) {
		b.warnings = append(b.warnings, fmt.Sprintf("%s is managed by %s, so it is left alone", what, *owner))
	}
}

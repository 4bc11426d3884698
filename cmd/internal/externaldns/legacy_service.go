package externaldns

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// Versions up to 0.7 put no reserves into a tree, and take a service that has some for an operator's. While one of them
// runs in another Kubernetes cluster, it therefore changes its endpoints but not the service, which then fits no
// version's tree. So the claims hold a digest of such a service, which shows that no operator has edited it.

// legacyServiceFor is like serviceFor for versions up to 0.7.
func legacyServiceFor(name string, members []member) policy.Service {
	var trees []policy.Steering
	for _, group := range byPriority(members) {
		trees = append(trees, steeringFor(group, allHaveRegions(group)))
	}

	service := serviceFor(name, members)
	service.Steer = inOrder(trees...)
	service.LastResort = nil
	return service
}

// leftByEarlierVersion reports whether an earlier version has written a service, or has changed only its members.
func leftByEarlierVersion(name string, service policy.Service, members []member) bool {
	if sameService(service, legacyServiceFor(name, members)) {
		return true
	}

	digest := digestOf(service)
	return slices.ContainsFunc(members, func(m member) bool { return m.digest == digest }) &&
		slices.ContainsFunc(members, func(m member) bool { return !m.ownService })
}

// digestOf returns a short hash of a service without its owner.
func digestOf(service policy.Service) string {
	service.Owner = nil
	text, _ := json.Marshal(service) // cannot fail for what the API has sent or will take
	return fmt.Sprintf("%.6x", sha256.Sum256(text))
}

// noteService records in the claims of a name that the provider has written its service, as far as the token's scopes
// allow. Whichever cluster leaves, the claims of the others then still show that.
func (b *batchBuilder) noteService(name string, service policy.Service, members []member) {
	digest := ""
	if !sameService(service, legacyServiceFor(name, members)) {
		digest = digestOf(service)
	}

	for _, m := range members {
		if (m.ownService && m.digest == digest) || !b.mirror.scopes.Allow(nil, "pool/"+m.pool.Name) {
			continue
		}

		m.ownService = true
		m.digest = digest
		pool := b.copyOfPool(m.pool.Name)
		pool.Endpoints[pool.EndpointIndex(m.endpoint.Name)].Labels[claimPrefix+name] = m.claim.String()
	}
}

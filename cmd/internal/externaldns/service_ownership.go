package externaldns

import (
	"context"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// ownsService reports whether the provider may write a name's service: there is none, or the provider created it and
// nobody has edited it or taken it over since.
func (m *mirror) ownsService(name string) bool {
	service, members := m.services[name], m.members[name]
	if service == nil {
		return true
	}
	if isForeign(service.Owner) || !slices.ContainsFunc(members, func(m member) bool { return m.ownService }) {
		return false
	}
	return sameService(*service, serviceFor(name, members)) || leftByEarlierVersion(name, *service, members)
}

// sameService reports whether two services are equal apart from their owners, which an earlier version did not set.
func sameService(a, b policy.Service) bool {
	a.Owner = b.Owner
	return reflect.DeepEqual(a, b)
}

// isOutdated reports whether the provider owns a name's service, and would now write it differently.
func (m *mirror) isOutdated(name string) bool {
	service := m.services[name]
	return service != nil && !sameService(*service, serviceFor(name, m.members[name])) && m.ownsService(name)
}

// updateServices writes the outdated services of the wanted records again, and returns a warning for each that it
// cannot. ExternalDNS would ask for no change, because the records are as it wants them.
func (p *Provider) updateServices(ctx context.Context, wanted []record) (warnings []string) {
	seen := map[string]bool{}
	for _, r := range wanted {
		if seen[r.Name] || !r.steered() || !p.mirror.isOutdated(r.Name) {
			continue
		}

		seen[r.Name] = true
		refusal, err := p.write(ctx, []*nameChange{{name: r.Name, outdated: true}}, intentOf(nil))
		if refusal != nil {
			warnings = append(warnings, r.Name+": its service does not follow the annotations, because the update was refused: "+refusal.Error())
		} else if err != nil {
			p.log.Error("cannot update a service; the provider will retry", "name", r.Name, "error", err)
			break
		}
	}
	return warnings
}

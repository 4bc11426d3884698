package suggest

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// maxLinks is the most CNAME records that leadsTo follows.
const maxLinks = 16

// checkedHostLoop explains why the host of a health check cannot be a server.
func checkedHostLoop(host dnszone.Name) string {
	return fmt.Sprintf("%s is the name that clients use, as the URL to check says, so a CNAME from it to the service would make a loop; "+
		"give the server's own address, or another name for it", host)
}

// aliasLoop explains why an alias of a service cannot be its server.
func aliasLoop(host dnszone.Name, service string) string {
	return fmt.Sprintf("%s leads to service %s, so it would make a loop; give the server's own address", host, service)
}

// leadsTo reports whether the CNAME records of the hosted zones lead from host to one of some names.
func leadsTo(s *policy.State, host dnszone.Name, names ...dnszone.Name) bool {
	for range maxLinks {
		z := s.ZoneFor(host)
		if z == nil {
			return false
		}

		o, _, delegated := dnszone.Lookup(z.Owners, z.Name, host)
		if o == nil || delegated || o.Find(dnszone.TypeCNAME) == nil {
			return false
		}

		host = dnszone.NameFromRData(o.Find(dnszone.TypeCNAME).Data[0])
		if slices.Contains(names, host) {
			return true
		}
	}
	return false
}

// checkLoop refuses a hostname as a server of a service if it leads to that service. A monitor's host usually does, or
// soon will, so that needs force.
func (ed *editor) checkLoop(svc *policy.Service, host dnszone.Name) {
	entry, _ := ed.State.EntryPoints.Get(policy.HostEntry + host.String())
	switch {
	case slices.Contains(svc.Owners(), host):
		ed.problems.Add("", "%s is the service itself; give the server's own address", host)
	case leadsTo(ed.State, host, svc.Owners()...), entry.Service == svc.ID() && entry.Elsewhere == "":
		ed.problems.Add("", "%s", aliasLoop(host, svc.ID()))
	case ed.checksHost(svc, host):
		ed.needForce("%s", checkedHostLoop(host))
	}
}

// checksHost reports whether a monitor of a service asks for a host.
func (ed *editor) checksHost(svc *policy.Service, host dnszone.Name) bool {
	for pool := range ed.next.PoolsOf(svc) {
		for _, name := range monitorsIn(ed.pool(pool)) {
			if ed.next.Monitors.Ref(name).Spec.AskedName() == host {
				return true
			}
		}
	}
	return false
}

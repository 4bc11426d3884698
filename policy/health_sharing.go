package policy

import (
	"net/netip"
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// ProbeKeys returns a key for each check, which is equal for checks that send the same probe to the same target. Those
// share their probes if their monitors also agree in [monitor.Monitor.Sharing].
//
// The key is the revision that the check would have without a service, unless the service can affect the probe. Verdicts
// and reports keep using Revision and Key, so that every release agrees on them.
func ProbeKeys(checks []Check) []uint64 {
	type target struct {
		monitor, host string
		address       netip.Addr
		port          int
	}
	shared := map[target]uint64{}
	perService, fingerprints := map[string]bool{}, map[string]string{} // by monitor

	keys := make([]uint64, len(checks))
	for i, c := range checks {
		own, ok := perService[c.Monitor.Name]
		if !ok {
			own = dependsOnService(&c.Monitor)
			perService[c.Monitor.Name] = own
			fingerprints[c.Monitor.Name] = c.Monitor.Fingerprint()
		}
		if own || c.Service == "" {
			keys[i] = c.Revision
			continue
		}

		t := target{c.Monitor.Name, c.Host, c.Address, c.Port}
		if keys[i], ok = shared[t]; !ok {
			c.Service = ""
			keys[i] = c.revisionWith(fingerprints[c.Monitor.Name])
			shared[t] = keys[i]
		}
	}

	return keys
}

// dependsOnService reports whether a monitor's probes of one target can differ between services. A program gets its
// endpoint as input, and where a redirect is sent depends on the names that the endpoint serves.
func dependsOnService(m *monitor.Monitor) bool {
	redirects := (m.HTTP != nil && m.HTTP.FollowRedirects > 0) || (m.HTTPS != nil && m.HTTPS.FollowRedirects > 0)
	return redirects || m.Exec != nil || strings.Contains(m.Fingerprint(), "{service}")
}

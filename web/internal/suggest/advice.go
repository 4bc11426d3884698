package suggest

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxAdvice is how many monitors get a line of their own.
const maxAdvice = 20

// FailoverNotes says how long each monitor that a change creates takes to fail over.
func FailoverNotes(before, after *policy.State) (list []string) {
	for _, name := range after.Monitors.Touched(before.Monitors) {
		if o := after.Monitors.Ref(name); o != nil && o.Spec.Signal == nil && !before.Monitors.Has(name) {
			list = append(list, fmt.Sprintf("monitor %s takes up to %s to fail over new connections, plus the TTL",
				name, after.Monitor(name).DetectionTime(1).Brief()))
		}
	}
	return limitAdvice(list, "%d more monitors are new; meridian describe monitor/NAME shows their times")
}

// CertificateWarnings warns of monitors that a change makes verify certificates against IP addresses. Few certificates
// list one. A monitor that did so before gets no warning, because its verdicts tell.
func CertificateWarnings(before, after *policy.State) (list []string) {
	now := verifiedAddresses(after)
	if len(now) == 0 {
		return nil
	}

	known := verifiedAddresses(before)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if m := &after.Monitors.Ref(name).Spec; known[name] == "" {
			list = append(list, fmt.Sprintf("monitor %s marks a healthy server down unless its certificate is for its address, "+
				"such as %s; set %s.%s to the name that clients use", name, now[name], m.Kind(), missingNameKey(m)))
		}
	}
	return limitAdvice(list, "%d more monitors verify certificates against addresses")
}

// verifiedAddresses returns, by monitor, one address against which it verifies a certificate.
func verifiedAddresses(s *policy.State) map[string]string {
	pending := map[string]*monitor.Monitor{}
	for name, o := range s.Monitors.Refs {
		if missingNameKey(&o.Spec) != "" {
			pending[name] = &o.Spec
		}
	}

	found := map[string]string{}
	for _, o := range s.Pools.Refs {
		if len(pending) == 0 {
			break
		}

		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			names, _ := o.Spec.MonitorsOf(e).Names()
			for _, name := range names {
				if pending[name] == nil {
					continue
				}
				if a, err := netip.ParseAddr(e.ProbeHost(pending[name])); err == nil {
					found[name] = a.String()
					delete(pending, name)
				}
			}
		}
	}
	return found
}

// missingNameKey returns the key to set if a monitor verifies certificates but has no name to expect, or else "".
func missingNameKey(m *monitor.Monitor) string {
	unnamed := func(mode, sni string) bool { return sni == "" && (mode == "" || mode == monitor.TLSVerify) }
	switch {
	case m.Pin() != nil:
	case m.HTTPS != nil && !m.HTTPS.Insecure && m.HTTPS.Host+m.HTTPS.SNI == "",
		m.GRPC != nil && m.GRPC.TLS && !m.GRPC.Insecure && m.GRPC.Host+m.GRPC.SNI == "":
		return "host"
	case m.TLS != nil && !m.TLS.Insecure && m.TLS.SNI == "",
		m.Postgres != nil && unnamed(m.Postgres.TLS, m.Postgres.SNI),
		m.MySQL != nil && unnamed(m.MySQL.TLS, m.MySQL.SNI),
		m.Redis != nil && unnamed(m.Redis.TLS, m.Redis.SNI),
		m.Cassandra != nil && unnamed(m.Cassandra.TLS, m.Cassandra.SNI),
		m.MongoDB != nil && unnamed(m.MongoDB.TLS, m.MongoDB.SNI):
		return "sni"
	}
	return ""
}

// limitAdvice replaces the lines beyond maxAdvice with their number, in the given format.
func limitAdvice(list []string, more string) []string {
	if len(list) <= maxAdvice+1 {
		return list
	}
	return append(list[:maxAdvice], fmt.Sprintf(more, len(list)-maxAdvice))
}

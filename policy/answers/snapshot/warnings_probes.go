package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// statusWarnings warns of HTTP monitors that accept no status with which a response to their request can end.
func (s *Snapshot) statusWarnings() (list []string) {
	for name, o := range s.State.Monitors.Refs {
		for _, c := range []*monitor.HTTPCheck{o.Spec.HTTP, o.Spec.HTTPS} {
			if c != nil && len(c.Status) > 0 && !c.OpensWebSocket() && !slices.ContainsFunc(c.Status, hasFinalStatus) {
				list = append(list, fmt.Sprintf("monitor %s: it can never pass, because a status below 200 only precedes the response; "+
					"accept the final status, or open a WebSocket with status: [101] and a GET over HTTP/1.1", name))
			}
		}
	}
	return list
}

// hasFinalStatus reports whether a range has a status that is not informational.
func hasFinalStatus(r monitor.StatusRange) bool {
	for status := 200; status < 600; status++ {
		if r.Has(status) {
			return true
		}
	}
	return false
}

const (
	mysqlPort = 3306

	blockedByMySQL = "MySQL and MariaDB count each tcp probe of port 3306 as a broken handshake, and after 100 of them block the " +
		"node's address for all clients (max_connect_errors); use a mysql monitor"
)

// tcpWarnings warns of TCP monitors on MySQL's port, and of those whose line end was not read as one.
func (s *Snapshot) tcpWarnings() (list []string) {
	for name, o := range s.State.Monitors.Refs {
		if tcpPort(&o.Spec, nil) == mysqlPort {
			list = append(list, "monitor "+name+": "+blockedByMySQL)
		}
		if c := o.Spec.TCP; c != nil && strings.HasSuffix(c.Send, `\n`) {
			list = append(list, "monitor "+name+": send ends in a backslash and an n; for a line end, put the text in double quotes in YAML")
		}
	}
	return list
}

// probePortWarnings warns if an endpoint of a pool turns another TCP monitor to MySQL's port.
func (s *Snapshot) probePortWarnings(pool *policy.Pool) []string {
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if e.Probe == nil {
			continue
		}

		names, _ := pool.MonitorsOf(e).Names()
		for _, name := range names {
			o := s.State.Monitors.Ref(name)
			if o != nil && tcpPort(&o.Spec, e.Probe) == mysqlPort && tcpPort(&o.Spec, nil) != mysqlPort {
				return []string{"pool " + pool.Name + ": " + blockedByMySQL}
			}
		}
	}
	return nil
}

// tcpPort returns the port that a TCP monitor probes at an endpoint with the given target, which may be nil. It returns 0
// for other monitors.
func tcpPort(m *monitor.Monitor, endpoint *monitor.ProbeTarget) int {
	switch {
	case m.TCP == nil:
		return 0
	case m.Target != nil && m.Target.Port != 0:
		return m.Target.Port
	case endpoint != nil && endpoint.Port != 0:
		return endpoint.Port
	}
	return m.TCP.Port
}

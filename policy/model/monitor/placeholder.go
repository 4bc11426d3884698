package monitor

import "strings"

// NamesService reports whether the monitor has "{service}" in a field where its probes replace that with the name of a
// service. The results are hashed, so changing them for an existing field needs a feature level.
func (m *Monitor) NamesService() bool {
	for _, k := range m.kinds() {
		for _, name := range requestedNames(k.spec) {
			if strings.Contains(name, "{service}") {
				return true
			}
		}
	}
	return false
}

// requestedNames returns the fields of a check that hold the name which its probes ask for.
func requestedNames(spec checkSpec) []string {
	switch c := spec.(type) {
	case *HTTPCheck:
		return []string{c.Host, c.SNI}
	case *GRPCCheck:
		return []string{c.Host, c.SNI}
	case *DNSCheck:
		return []string{c.Name}
	case *TLSCheck:
		return []string{c.SNI}
	case *DatabaseCheck:
		return []string{c.SNI}
	case *RedisCheck:
		return []string{c.SNI}
	case *CassandraCheck:
		return []string{c.SNI}
	case *MongoDBCheck:
		return []string{c.SNI}
	}
	return nil
}

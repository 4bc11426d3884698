package policy

// TLSCompat holds the settings for servers that a current TLS client rejects.
type TLSCompat struct {
	// LegacyTLS allows TLS 1.0 and 1.1, RSA key exchange, renegotiation, and certificates with only a common name.
	LegacyTLS bool `json:"legacyTLS,omitempty"`
}

func (c TLSCompat) compat() TLSCompat { return c }

// LegacyTLS reports whether the monitor allows old TLS servers.
func (m *Monitor) LegacyTLS() bool {
	for _, k := range m.kinds() {
		if spec, ok := k.spec.(interface{ compat() TLSCompat }); ok {
			return spec.compat().LegacyTLS
		}
	}
	return false
}

// Pin returns the secret with the certificates or public keys that identify the monitor's servers, or nil.
func (m *Monitor) Pin() *SecretRef {
	for _, c := range []*DatabaseCheck{m.Postgres, m.MySQL} {
		if c != nil {
			return c.Pin
		}
	}
	return nil
}

// tlsFeature returns the feature level that legacyTLS, pin and a gRPC host need.
func (m *Monitor) tlsFeature() int {
	if m.LegacyTLS() || m.Pin() != nil || m.GRPC != nil && m.GRPC.Host != "" {
		return FeatureFailover
	}
	return 1
}

// cleartext reports whether a monitor of a kind that has TLS settings does not use TLS.
func (m *Monitor) cleartext() bool {
	return m.HTTP != nil || m.GRPC != nil && !m.GRPC.TLS ||
		m.Postgres != nil && m.Postgres.TLS == TLSDisable || m.MySQL != nil && m.MySQL.TLS == TLSDisable ||
		m.Redis != nil && m.Redis.TLS == TLSDisable || m.Cassandra != nil && m.Cassandra.TLS == TLSDisable ||
		m.MongoDB != nil && m.MongoDB.TLS == TLSDisable
}

// validateTLS checks legacyTLS, pin and a gRPC host. at is the monitor's JSON pointer.
func (m *Monitor) validateTLS(at string, p *Problems) {
	at += "/" + m.Kind()
	if m.LegacyTLS() && m.cleartext() {
		p.Add(at+"/legacyTLS", "legacyTLS has no effect without TLS; remove it, or turn TLS on")
	}
	if m.Pin() != nil && m.Trust().CA != nil {
		p.Add(at+"/pin", "pin replaces ca; set only one of them")
	}
	if m.Pin() != nil && m.Postgres != nil && m.cleartext() {
		p.Add(at+"/pin", "pin has no effect with tls: disable; remove one of them")
	}
	if m.GRPC != nil {
		validateServerName(p, at+"/host", m.GRPC.Host)
	}
}

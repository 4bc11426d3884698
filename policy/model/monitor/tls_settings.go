package monitor

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// The TLS modes for database servers, which can also speak clear text.
const (
	TLSDisable = "disable"
	TLSRequire = "require" // encrypted, but the certificate is not verified
	TLSVerify  = "verify"  // encrypted, and the certificate must be valid for the name; the default
)

// TLSTrust holds the certificate authorities that a monitor trusts, and the client certificate that its probes present.
type TLSTrust struct {
	CA                *secrets.Ref `json:"ca,omitempty"`                // authorities' certificates in PEM; default the system's
	ClientCertificate *secrets.Ref `json:"clientCertificate,omitempty"` // a certificate, its intermediates and its key, in PEM
}

// IsZero reports whether neither field is set.
func (t TLSTrust) IsZero() bool { return t == TLSTrust{} }

// trust returns t, so that an interface can reach it in the checks that embed it.
func (t TLSTrust) trust() TLSTrust { return t }

// secretFields returns the settings that can refer to a secret.
func (t TLSTrust) secretFields() []secretField {
	return []secretField{{"ca", t.CA}, {"clientCertificate", t.ClientCertificate}}
}

// featureAtLeast returns the higher of other and the feature level that t needs.
func (t TLSTrust) featureAtLeast(other int) int {
	if t.IsZero() {
		return other
	}
	return max(other, feature.Roles)
}

// Trust returns the monitor's certificate settings.
func (m *Monitor) Trust() TLSTrust {
	for _, k := range m.kinds() {
		if spec, ok := k.spec.(interface{ trust() TLSTrust }); ok {
			return spec.trust()
		}
	}
	return TLSTrust{}
}

// rejectWithoutTLS adds a problem for each certificate setting, for a monitor that does not use TLS. advice ends the
// message.
func (t TLSTrust) rejectWithoutTLS(at, advice string, p *apierr.Problems) {
	for _, s := range t.secretFields() {
		if s.ref != nil {
			p.Add(at+"/"+s.key, `the key "%s" applies only to TLS, which this monitor does not use; %s`, s.key, advice)
		}
	}
}

// TLSCompat holds the settings for servers that a current TLS client rejects.
type TLSCompat struct {
	// LegacyTLS allows TLS 1.0 and 1.1, RSA key exchange, renegotiation, and certificates with only a common name.
	// It also leaves out the post-quantum key exchange.
	LegacyTLS bool `json:"legacyTLS,omitempty"`
}

// compat returns c, so that an interface can reach it in the checks that embed it.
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
func (m *Monitor) Pin() *secrets.Ref {
	for _, c := range []*DatabaseCheck{m.Postgres, m.MySQL} {
		if c != nil {
			return c.Pin
		}
	}
	return nil
}

// tlsFeature returns the feature level that legacyTLS, pin and a gRPC host need.
func (m *Monitor) tlsFeature() int {
	if m.LegacyTLS() || m.Pin() != nil || (m.GRPC != nil && m.GRPC.Host != "") {
		return feature.Failover
	}
	return 1
}

// cleartext reports whether a monitor of a kind that has TLS settings does not use TLS.
func (m *Monitor) cleartext() bool {
	// Validation calls this for invalid monitors too, which may have several kinds.
	return slices.ContainsFunc(m.kinds(), func(k monitorKind) bool { return k.spec.connection(k.key).Cleartext })
}

// validateTLS checks legacyTLS, pin and a gRPC host. at is the monitor's JSON pointer.
func (m *Monitor) validateTLS(at string, p *apierr.Problems) {
	at += "/" + m.Kind()
	if m.LegacyTLS() && m.cleartext() {
		p.Add(at+"/legacyTLS", "legacyTLS has no effect without TLS; remove it, or turn TLS on")
	}
	if m.Pin() != nil && m.Trust().CA != nil {
		p.Add(at+"/pin", "the keys \"pin\" and \"ca\" are two ways to verify the certificate; set only one of them")
	}
	if m.Pin() != nil && m.Postgres != nil && m.cleartext() {
		p.Add(at+"/pin", "the key \"pin\" has no effect with tls: disable; remove one of them")
	}
	if m.GRPC != nil {
		validateServerName(p, at+"/host", m.GRPC.Host)
	}
}

package policy

// TLSTrust is by whom certificates are signed that a monitor takes for valid, and the certificate that its probes show.
type TLSTrust struct {
	CA                *SecretRef `json:"ca,omitempty"`                // authorities' certificates in PEM; default the system's
	ClientCertificate *SecretRef `json:"clientCertificate,omitempty"` // a certificate, those between it and its authority, and its key, in PEM
}

// IsZero says whether it adds nothing.
func (t TLSTrust) IsZero() bool { return t == TLSTrust{} }

func (t TLSTrust) trust() TLSTrust { return t }

func (t TLSTrust) secrets() []keyedSecret {
	return []keyedSecret{{"ca", t.CA}, {"clientCertificate", t.ClientCertificate}}
}

// level is the higher of the level that it needs and another.
func (t TLSTrust) level(other int) int {
	if t.IsZero() {
		return other
	}
	return max(other, FeatureRoles)
}

// Trust is what the monitor says of certificates.
func (m *Monitor) Trust() TLSTrust {
	for _, k := range m.kinds() {
		if spec, ok := k.spec.(interface{ trust() TLSTrust }); ok {
			return spec.trust()
		}
	}
	return TLSTrust{}
}

// withoutTLS refuses what is said of certificates where there are none.
func (t TLSTrust) withoutTLS(at, instead string, p *Problems) {
	for _, s := range t.secrets() {
		if s.ref != nil {
			p.Add(at+"/"+s.key, "%s applies only to TLS; %s", s.key, instead)
		}
	}
}

package policy

// TLSTrust holds the certificate authorities that a monitor trusts, and the client certificate that its probes present.
type TLSTrust struct {
	CA                *SecretRef `json:"ca,omitempty"`                // authorities' certificates in PEM; default the system's
	ClientCertificate *SecretRef `json:"clientCertificate,omitempty"` // a certificate, its intermediates and its key, in PEM
}

// IsZero reports whether neither field is set.
func (t TLSTrust) IsZero() bool { return t == TLSTrust{} }

func (t TLSTrust) trust() TLSTrust { return t }

func (t TLSTrust) secretFields() []secretField {
	return []secretField{{"ca", t.CA}, {"clientCertificate", t.ClientCertificate}}
}

// featureAtLeast returns the higher of other and the feature level that t needs.
func (t TLSTrust) featureAtLeast(other int) int {
	if t.IsZero() {
		return other
	}
	return max(other, FeatureRoles)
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
func (t TLSTrust) rejectWithoutTLS(at, advice string, p *Problems) {
	for _, s := range t.secretFields() {
		if s.ref != nil {
			p.Add(at+"/"+s.key, "%s applies only to TLS; %s", s.key, advice)
		}
	}
}

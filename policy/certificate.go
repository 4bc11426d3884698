package policy

import "github.com/meridian-gtm/meridian/policy/base/dnszone"

// Certificate is a TLS certificate from an ACME server. All nodes that want the same names share it.
type Certificate struct {
	ID        string   `json:"id"`        // derived from Directory and Names
	Directory string   `json:"directory"` // URL of the ACME server
	Names     []string `json:"names"`
	Account   []byte   `json:"account,omitempty"` // the ACME account's key as PKCS #8, sealed under SealName
	Chain     [][]byte `json:"chain,omitempty"`   // DER, leaf first; empty until it is issued
	Sealed    []byte   `json:"sealed,omitempty"`  // its private key as PKCS #8, sealed under SealName
	Expires   int64    `json:"expires,omitempty"` // Unix nanoseconds

	// One node orders at a time. The others wait until Until on the state's clock, as all do after a failure.
	Holder   string `json:"holder,omitempty"`
	Until    int64  `json:"until,omitempty"`
	Failures int    `json:"failures,omitempty"` // consecutive
	// Proofs are the TXT records of the current order, so that any node can remove them.
	Proofs []CertificateChallenge `json:"proofs,omitempty"`
}

// CertificateChallenge is a TXT record that answers an ACME challenge.
type CertificateChallenge struct {
	Name dnszone.Name `json:"name"`
	Text string       `json:"text"`
}

// SealName returns the name under which the keys are sealed.
func (c *Certificate) SealName() string { return "acme/" + c.Directory }

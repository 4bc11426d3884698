package nodeconfig

import (
	"crypto/tls"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// ACMEForAPI reports whether the API uses the ACME certificate. Certificate files take precedence.
func (c *Config) ACMEForAPI() bool { return c.ACME.Serves(acme.API) && c.API.TLS == nil }

// ACMEForDNS reports whether DNS over TLS uses the ACME certificate. Certificate files take precedence.
func (c *Config) ACMEForDNS() bool {
	t := c.DNS.TLS
	return c.ACME.Serves(acme.DNS) && len(t.Listen) > 0 && t.Cert == "" && t.Key == ""
}

// HTTPS reports whether the API uses TLS.
func (c *Config) HTTPS() bool { return c.API.TLS != nil || c.ACMEForAPI() }

// validateDNS is DNS.Validate, but needs no certificate files if ACME provides the certificate.
func (c *Config) validateDNS() error {
	dns := c.DNS
	if c.ACMEForDNS() {
		dns.TLS.Certificate = func() *tls.Certificate { return nil }
	}
	return dns.Validate()
}

func (c *Config) validateACME(p *apierr.Problems) {
	switch {
	case c.ACME == nil:
		return
	case c.Role == RoleAgent:
		p.Add("/acme", "an agent does not serve TLS; remove the \"acme\" section")
	case !c.ACMEForAPI() && !c.ACMEForDNS():
		p.Add("/acme", `no listener would use the certificate from the "acme" section; remove the section, or let the API or DNS over TLS use it: that listener must be turned on, be allowed by acme.for, and have no certificate files of its own`)
	case c.ACMEForAPI() && c.API.Insecure && len(c.ACME.For) == 0:
		p.Add("/acme", "the \"acme\" section turns on HTTPS for the API, but api.insecure asks for plain HTTP; remove api.insecure, or keep plain HTTP by setting acme.for to [dns]")
	}
	c.ACME.Validate(p)
}

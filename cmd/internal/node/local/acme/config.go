// Package acme gets a node's TLS certificate from an ACME server (RFC 8555) and renews it. It proves names with TXT
// records in the cluster's own zones. Nodes that want the same names share one certificate through the state.
//
// It reaches its node only through [Node], and knows nothing of Raft or the listeners. Start reading at [Manager.Run].
package acme

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/mail"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/crypto/acme"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// The listeners that can use the certificate.
const (
	API = "api"
	DNS = "dns"
)

const maxNames = 100

// Config is the "acme" section of node.yaml.
type Config struct {
	// Names lists up to 100 names for the certificate, in zones that the cluster serves. Required.
	Names []string `json:"names" form:"domain"`
	// AgreeTerms accepts the certificate authority's terms of service, and must be `true`. Required.
	AgreeTerms bool `json:"agreeTerms" enum:"true"`
	// Email is the account's contact address.
	Email string `json:"email,omitempty" form:"email"`
	// Directory is the ACME server's URL. Without it, the node uses Let's Encrypt.
	Directory string `json:"directory,omitempty" form:"https"`
	// CA is a PEM file that verifies the ACME server. Without it, the node trusts the system's root certificates.
	CA string `json:"ca,omitempty"`
	// For lists the listeners that use the certificate: `api`, `dns` or, without this key, both. A listener that has
	// its own `cert` and `key` keeps using those files.
	For []string `json:"for,omitempty" enum:"api,dns"`
	EAB *EAB     `json:"eab,omitempty"`
}

// EAB is an external account binding, which some CAs require.
type EAB struct {
	// ID is the key ID for external account binding, which some authorities require.
	ID string `json:"id"`
	// KeyFile is the file that holds the binding's HMAC key, in base64url.
	KeyFile string `json:"keyFile"`
}

// Serves reports whether a listener without certificate files uses this certificate. c may be nil.
func (c *Config) Serves(listener string) bool {
	return c != nil && (len(c.For) == 0 || slices.Contains(c.For, listener))
}

var hostNamePattern = regexp.MustCompile(`^(\*\.)?([a-z0-9-]+\.)+[a-z][a-z0-9-]*$`)

// Validate adds the section's problems to p.
func (c *Config) Validate(p *apierr.Problems) {
	if len(c.Names) == 0 || len(c.Names) > maxNames {
		p.Add("/acme/names", "list 1 to %d names for the certificate (names: [ns1.example.com])", maxNames)
	}

	for i, name := range c.Names {
		if _, err := challengeName(name); err != nil || !hostNamePattern.MatchString(normalizeName(name)) {
			p.Add(fmt.Sprintf("/acme/names/%d", i), "%q is not a host name, such as ns1.example.com or *.ns.example.com", name)
		}
	}

	if !c.AgreeTerms {
		p.Add("/acme/agreeTerms", "read the certificate authority's terms of service, then set agreeTerms: true")
	}
	if a, err := mail.ParseAddress(c.Email); c.Email != "" && (err != nil || a.Address != c.Email) {
		p.Add("/acme/email", "%q is not an email address", c.Email)
	}
	if u, err := url.Parse(c.directory()); err != nil || u.Scheme != "https" || u.Host == "" {
		p.Add("/acme/directory", "%q is not an https URL", c.Directory)
	}

	for i, listener := range c.For {
		if listener != API && listener != DNS {
			p.Add(fmt.Sprintf("/acme/for/%d", i), "%q is not a listener that can use the certificate; it must be api or dns", listener)
		}
	}

	if c.EAB != nil && (c.EAB.ID == "" || c.EAB.KeyFile == "") {
		p.Add("/acme/eab", `the "eab" section (external account binding) needs both "id" and "keyFile"`)
	}
}

// directory returns the URL of the ACME directory, which defaults to Let's Encrypt's.
func (c *Config) directory() string { return cmp.Or(c.Directory, acme.LetsEncryptURL) }

// wantedCertificate returns the ID, directory and names of the configured certificate. The order and case of the names
// do not affect the ID.
func (c *Config) wantedCertificate() policy.Certificate {
	names := make([]string, len(c.Names))
	for i, name := range c.Names {
		names[i] = normalizeName(name)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	sum := sha256.Sum256([]byte(c.directory() + " " + strings.Join(names, " ")))
	return policy.Certificate{ID: fmt.Sprintf("%x", sum[:8]), Directory: c.directory(), Names: names}
}

// normalizeName returns a name in lower-case ASCII without the final dot, or "" if it is not valid.
func normalizeName(text string) string {
	name, _ := dnszone.ParseName(text)
	return name.String()
}

// challengeName returns the owner name of a host's dns-01 TXT record.
func challengeName(host string) (dnszone.Name, error) {
	return dnszone.ParseName("_acme-challenge." + strings.TrimPrefix(host, "*."))
}

package notification

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// EmailReceiver sends notifications through an SMTP server.
type EmailReceiver struct {
	Host     string       `json:"host"`
	Port     int          `json:"port,omitempty"` // see Connection for the default
	TLS      string       `json:"tls,omitempty"`  // likewise
	CA       *secrets.Ref `json:"ca,omitempty"`   // default the system's roots
	Username string       `json:"username,omitempty"`
	Password *secrets.Ref `json:"password,omitempty"`
	From     string       `json:"from"`
	To       []string     `json:"to"`
}

// The values of EmailReceiver.TLS.
const (
	StartTLS    = "starttls" // the server must offer it
	ImplicitTLS = "implicit" // TLS from the first byte (RFC 8314)
	NoTLS       = "none"
)

// maxRecipients limits the addresses of one receiver. Each takes a round trip to the server.
const maxRecipients = 20

var defaultMailPorts = map[string]int{StartTLS: 587, ImplicitTLS: 465, NoTLS: 25}

// Connection returns the port and the kind of TLS. Each defaults to the usual one for the other, but never to NoTLS.
func (e *EmailReceiver) Connection() (port int, tls string) {
	if e.TLS == "" && e.Port == defaultMailPorts[ImplicitTLS] {
		return e.Port, ImplicitTLS
	}

	tls = cmp.Or(e.TLS, StartTLS)
	return cmp.Or(e.Port, defaultMailPorts[tls]), tls
}

// Addresses are dot-atoms (RFC 5322), which need no quoting in a header or an SMTP command. net/mail would also accept
// names, comments and groups, and what it accepts depends on the version of Go.
const (
	atomPattern = "[A-Za-z0-9!#$%&'*+/=?^_`{|}~-]+"
	hostPattern = `[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*`
)

var (
	mailHost    = regexp.MustCompile(`^` + hostPattern + `\.?$`)
	mailAddress = regexp.MustCompile(`^` + atomPattern + `(\.` + atomPattern + `)*@` + hostPattern + `$`)
)

// validate adds the mistakes in e to p. at is its JSON pointer.
func (e *EmailReceiver) validate(at string, p *apierr.Problems) {
	if _, err := netip.ParseAddr(e.Host); len(e.Host) > 254 || (err != nil && !mailHost.MatchString(e.Host)) {
		p.Add(at+"/host", "expected the mail server's name or address, such as smtp.example.com, without a scheme or port")
	}
	if e.Port < 0 || e.Port > 65535 {
		p.Add(at+"/port", "the mail server's port must be from 1 to 65535, not %d", e.Port)
	}
	if e.TLS != "" {
		validate.OneOf(p, at+"/tls", "kind of TLS", e.TLS, StartTLS, ImplicitTLS, NoTLS)
	}

	switch {
	case (e.Username == "") != (e.Password == nil):
		p.Add(at, "to log in to the mail server, set both username and password")
	case len(e.Username) > 255:
		p.Add(at+"/username", "the username for the mail server is longer than 255 bytes")
	case e.TLS == NoTLS && (e.Password != nil || e.CA != nil):
		p.Add(at+"/tls", "a password or ca needs TLS; remove them, or use starttls or implicit")
	}

	validateAddress(at+"/from", e.From, p)
	if len(e.To) == 0 || len(e.To) > maxRecipients {
		p.Add(at+"/to", "an email needs 1 to %d recipients; found %d", maxRecipients, len(e.To))
		return
	}
	for i, to := range e.To {
		validateAddress(fmt.Sprintf("%s/to/%d", at, i), to, p)
	}
}

func validateAddress(at, text string, p *apierr.Problems) {
	if len(text) > 254 || !mailAddress.MatchString(text) {
		p.Add(at, "%q is not an email address; write one like ops@example.com, in ASCII and without a name", text)
	}
}

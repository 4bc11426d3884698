package accesscmd

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// receiverKind says what meridian notify add needs for one kind of receiver.
type receiverKind struct {
	name               string
	prompt             string // what its secret is
	suffix             string // of the secret's name
	needsSecret        bool
	secretIsURL        bool     // the secret is the URL to post to
	required, optional []string // flags that not all kinds take
}

var receiverKinds = []receiverKind{
	{name: "pagerduty", prompt: "PagerDuty integration key", suffix: "key", needsSecret: true, optional: []string{"url"}},
	{name: "slack", prompt: "Slack webhook URL", suffix: "url", needsSecret: true, secretIsURL: true},
	{name: "teams", prompt: "Teams workflow URL", suffix: "url", needsSecret: true, secretIsURL: true},
	{name: "discord", prompt: "Discord webhook URL", suffix: "url", needsSecret: true, secretIsURL: true},
	{
		name: "email", prompt: "SMTP password", suffix: "password",
		required: []string{"server", "from", "to"}, optional: []string{"username", "tls", "server-ca"},
	},
	{name: "webhook", prompt: "HMAC signing key", suffix: "key", required: []string{"url"}},
	{name: "alertmanager", prompt: "Authorization header", suffix: "authorization", required: []string{"url"}},
}

func receiverKindNames() (names []string) {
	for _, k := range receiverKinds {
		names = append(names, k.name)
	}
	return names
}

// checkFlags rejects missing flags, and those of other kinds.
func (k receiverKind) checkFlags(cmd *cobra.Command) error {
	given := cmd.Flags().Changed
	if k.secretIsURL && given("url") {
		return fmt.Errorf("a %s is a secret, so leave out --url: the command asks for it, or reads --secret-file", k.prompt)
	}

	for _, other := range receiverKinds {
		for _, flag := range slices.Concat(other.required, other.optional) {
			if given(flag) && !slices.Contains(k.required, flag) && !slices.Contains(k.optional, flag) {
				return fmt.Errorf("--%s does not apply to %s; see meridian notify add --help", flag, k.name)
			}
		}
	}

	if missing := slices.DeleteFunc(slices.Clone(k.required), given); len(missing) > 0 {
		return fmt.Errorf("%s needs --%s; see meridian notify add --help", k.name, strings.Join(missing, ", --"))
	}
	return nil
}

// receiverFlags holds the flags that describe a new receiver.
type receiverFlags struct {
	url, server        string
	stored             string // the name of an existing secret
	secretFile, caFile string
	email              notification.EmailReceiver
	route              notification.Route
}

func (f *receiverFlags) add(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&f.url, "url", "", "URL of a webhook or Alertmanager, or another events URL for PagerDuty")
	flags.StringVar(&f.secretFile, "secret-file", "", "read the secret from this file (- for standard input)")
	flags.StringVar(&f.stored, "stored-secret", "", "use the secret that the cluster already has under this name")
	flags.StringSliceVar(&f.route.Severities, "severity", nil, "any of critical, warning and info (default: critical,warning; pagerduty: critical; --event access: info)")
	flags.StringSliceVar(&f.route.Events, "event", nil, "send only these events, such as region,service (default: all)")
	c.MarkFlagsMutuallyExclusive("secret-file", "stored-secret")

	flags.StringVar(&f.server, "server", "", "email: the mail server, as HOST or HOST:PORT (default port: 587)")
	flags.StringVar(&f.email.From, "from", "", "email: the sender's address")
	flags.StringSliceVar(&f.email.To, "to", nil, "email: a recipient's address (repeatable)")
	flags.StringVar(&f.email.Username, "username", "", "email: log in with this name, and ask for the password")
	flags.StringVar(&f.email.TLS, "tls", "", "email: starttls, implicit or none (default: starttls; implicit on port 465)")
	flags.StringVar(&f.caFile, "server-ca", "", "email: PEM file with the certificates to trust (default: the nodes' own)")
}

// A newReceiver is a receiver with the secrets that must be stored for it.
type newReceiver struct {
	notification.Receiver
	secrets []newSecret
}

// A newSecret is a secret to read and store.
type newSecret struct {
	name, prompt, file string
	check              func(value string) error
	value              string
}

// build returns the valid receiver that the flags describe.
func (f *receiverFlags) build(k receiverKind, name string) (r newReceiver, err error) {
	if k.needsSecret && looksSecret(name) {
		return r, fmt.Errorf("the argument after %s is the receiver's name, which every viewer can read, but it looks like the %s; "+
			"leave it out, and the command asks for that", k.name, k.prompt)
	}
	if err := apierr.CheckLabel(name); err != nil {
		return r, err
	}

	prefix := fmt.Sprintf("%.45s-", name) // of the secrets' names, which have the same limit
	var ref *secrets.Ref
	switch {
	case f.stored != "":
		ref = &secrets.Ref{Secret: f.stored}
	case k.needsSecret || f.secretFile != "" || f.email.Username != "":
		ref = &secrets.Ref{Secret: prefix + k.suffix}
		r.secrets = []newSecret{{name: ref.Secret, prompt: k.prompt, file: cmp.Or(f.secretFile, "-"), check: k.checkSecret}}
	}

	severities := []string{notification.Critical, notification.Warning}
	switch k.name {
	case "pagerduty":
		r.PagerDuty = &notification.PagerDutyReceiver{RoutingKey: *ref, URL: f.url}
		severities = []string{notification.Critical}
	case "slack":
		r.Slack = &notification.SlackReceiver{URL: *ref}
	case "teams":
		r.Teams = &notification.ChatReceiver{URL: *ref}
	case "discord":
		r.Discord = &notification.ChatReceiver{URL: *ref}
	case "webhook":
		r.Webhook = &notification.WebhookReceiver{URL: f.url, Secret: ref}
	case "alertmanager":
		r.Alertmanager = &notification.AlertmanagerReceiver{URL: f.url, Authorization: ref}
	case "email":
		if r.Email, err = f.buildEmail(ref); err != nil {
			return r, err
		}
		if f.caFile != "" {
			r.Email.CA = &secrets.Ref{Secret: prefix + "ca"}
			r.secrets = append(r.secrets, newSecret{name: prefix + "ca", prompt: "CA certificate", file: f.caFile, check: checkRoots})
		}
	}

	r.Name, r.Route = name, &f.route
	if r.onlyAccess() {
		severities = []string{notification.Info}
	}
	if len(r.Route.Severities) == 0 {
		r.Route.Severities = severities
	}
	return r, cmp.Or(r.validate(), r.checkAccessRoute())
}

// onlyAccess reports whether the receiver asks for access events alone.
func (r *newReceiver) onlyAccess() bool {
	return slices.Equal(r.Route.Events, []string{notification.EventAccess})
}

// checkAccessRoute returns an error if the receiver asks for access events, but would never get one.
func (r *newReceiver) checkAccessRoute() error {
	switch {
	case !slices.Contains(r.Route.Events, notification.EventAccess):
	case r.PagerDuty != nil:
		return errors.New("access events page nobody, so PagerDuty never gets them; send them to a chat, an email address or a webhook")
	case !slices.Contains(r.Route.Severities, notification.Info):
		return fmt.Errorf("access events have the severity info, so %s would get none; use --severity %s,info, or give them a receiver of their own",
			r.Name, strings.Join(r.Route.Severities, ","))
	}
	return nil
}

// integrationKey matches PagerDuty's keys.
var integrationKey = regexp.MustCompile(`^([[:xdigit:]]{32}|[[:upper:][:digit:]]{32})$`)

// looksSecret reports whether a receiver's name is an integration key or a URL.
func looksSecret(name string) bool {
	return integrationKey.MatchString(name) || strings.Contains(name, "://")
}

// buildEmail returns the settings for email, with the defaults spelled out.
func (f *receiverFlags) buildEmail(password *secrets.Ref) (*notification.EmailReceiver, error) {
	e := f.email
	e.Host, e.Password = f.server, password
	if host, port, err := net.SplitHostPort(f.server); err == nil {
		e.Host = host
		if e.Port, err = strconv.Atoi(port); err != nil || e.Port == 0 {
			return nil, errors.New("--server takes HOST or HOST:PORT, such as smtp.example.com:587")
		}
	}

	for i := range e.To {
		e.To[i] = strings.TrimSpace(e.To[i])
	}
	e.Port, e.TLS = e.Connection()
	return &e, nil
}

// document returns a configuration with only this receiver.
func (r *newReceiver) document() *policy.Config {
	return &policy.Config{Notifications: []notification.Receiver{r.Receiver}}
}

// validate returns the receiver's mistakes, without positions in a document that the user never saw.
func (r *newReceiver) validate() error {
	err := r.document().Validate()
	invalid, ok := errors.AsType[*apierr.Error](err)
	if !ok || len(invalid.Problems) == 0 {
		return err
	}

	var list []error
	for _, p := range invalid.Problems {
		list = append(list, errors.New(p.Message))
	}
	return errors.Join(list...)
}

// Package notification defines events, the notices made from them, and the receivers that get those notices. It sends
// nothing: the node's package notify does. Start reading at [Receiver] and [Notice].
package notification

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// Receiver is a destination for notifications. Exactly one of the fields from Webhook to Discord is set.
type Receiver struct {
	Name         string                `json:"name"`
	Owner        *string               `json:"owner,omitempty"` // who manages it; see OwnerName
	Webhook      *WebhookReceiver      `json:"webhook,omitempty"`
	Slack        *SlackReceiver        `json:"slack,omitempty"`
	PagerDuty    *PagerDutyReceiver    `json:"pagerduty,omitempty"`
	Alertmanager *AlertmanagerReceiver `json:"alertmanager,omitempty"`
	Email        *EmailReceiver        `json:"email,omitempty"`
	Teams        *ChatReceiver         `json:"teams,omitempty"`
	Discord      *ChatReceiver         `json:"discord,omitempty"`
	Route        *Route                `json:"route,omitempty"` // default everything
}

// WebhookReceiver receives notifications as JSON, signed if Secret is set.
type WebhookReceiver struct {
	URL    string       `json:"url"`
	Secret *secrets.Ref `json:"secret,omitempty"`
}

// SlackReceiver is a Slack incoming webhook. Its URL is a credential.
type SlackReceiver struct {
	URL secrets.Ref `json:"url"`
}

// ChatReceiver is a webhook of Microsoft Teams or Discord. Its URL is a credential.
type ChatReceiver struct {
	URL secrets.Ref `json:"url"`
}

// PagerDutyReceiver receives notifications through version 2 of PagerDuty's Events API.
type PagerDutyReceiver struct {
	RoutingKey secrets.Ref `json:"routingKey"`
	URL        string      `json:"url,omitempty"` // default PagerDutyURL
}

// PagerDutyURL is the default URL of a PagerDutyReceiver.
const PagerDutyURL = "https://events.pagerduty.com/v2/enqueue"

// AlertmanagerReceiver is a Prometheus Alertmanager.
type AlertmanagerReceiver struct {
	URL           string       `json:"url"` // without /api/v2/alerts
	Authorization *secrets.Ref `json:"authorization,omitempty"`
}

// Route filters the notices that a receiver gets. A notice must match some entry of each list; an empty list matches
// everything.
type Route struct {
	Regions    []string       `json:"regions,omitempty"`
	Services   []dnszone.Name `json:"services,omitempty"`
	Severities []string       `json:"severities,omitempty"`
	Events     []string       `json:"events,omitempty"`
}

// Severities and NoticeEvents list the values that a Route accepts. `make docs` copies this list of what causes each
// event, and with which severity, into the manual:
//
//   - endpoint, warning: An endpoint goes down. A new one in a working pool has five minutes to come up for the
//     first time.
//   - endpoint, warning: An endpoint is up, but has had a [dead address](/docs/traffic/health#several-addresses) for 30 s.
//     The key is `addresses/ENDPOINT`.
//   - endpoint, warning: A server's certificate has under a quarter of its lifetime left, and at most 7 days.
//   - endpoint, warning: An endpoint failed and recovered while the cluster had no leader. Meridian reports that
//     afterwards, marked as `was-down`.
//   - pool, critical: A pool has fewer working endpoints than `minAvailable`. Or a service sends it no clients, but
//     would if its failed, undrained endpoints were up. Those that `downWhen` took out count as failed.
//   - pool, critical: A pool has clients and is overloaded. The key is `overload/TARGET`.
//   - pool, critical: An endpoint has clients and [fails most of its requests](/docs/traffic/health#errors-that-probes-cannot-see). The key is
//     `requests/pool/NAME`.
//   - pool, critical: A pool is [unreliable](/docs/traffic/health#partial-failures). The alert stays open while its servers
//     go down and up, and is sent again if the pool dies. It ends once the probes have passed for 30 s.
//   - pool, critical: A database pool has no primary, or more than one. After a clean step-down, the first 30 s are
//     only a warning.
//   - pool, warning: You drained a database's primary, and no other server was promoted within 5 minutes, or the
//     switchover failed.
//   - region, critical: All of a region's monitored endpoints are down, or the share that is down has reached the
//     region's `downWhen` threshold.
//   - region, critical: A region has clients and is overloaded. The key is `overload/TARGET`.
//   - region, critical: A region failed and recovered while the cluster had no leader. Meridian reports that
//     afterwards, marked as `was-down`.
//   - service, critical: Some of a service's clients get no working endpoint, only a last resort, or dead endpoints
//     in [panic mode](/docs/traffic/health#keep-a-failing-pool).
//   - service, critical: Services are in an expired secondary zone (key `zone-expired`), or hidden by a delegation
//     or DNAME (`name-hidden/OWNER`). The event is sent again when more services are affected.
//   - service, critical: A service's only healthy endpoints are drained. The message says how to end the drain.
//   - service, warning: A service answers with drained endpoints, because nothing else works and the drain
//     [allows that](/docs/traffic/drain#when-nothing-else-works).
//   - service, warning: A host or zone [no longer leads to Meridian](/docs/operate/troubleshooting#clients-bypass-meridian).
//     The key is `bypass/host/NAME` or `bypass/zone/NAME`.
//   - service, warning: A service's name has [ordinary address records](/docs/operate/troubleshooting#an-address-record-is-not-steered).
//     The key is `unsteered/service/NAME`.
//   - control, critical: A scheduled drain [was refused](/docs/operate/troubleshooting#a-scheduled-drain-was-refused) when
//     it was due. The key is `refused/control/ID`.
//   - control, info: A drain starts, is ended or expires.
//   - safety, warning: A change is rejected as unsafe.
//   - member, critical: A node or agent is silent for 10 s, or is removed.
//   - member, critical: `meridian cluster check` has another critical [alarm](/docs/reference/alarms). All nodes and
//     zones share the key `alarm/CODE`.
//   - member, warning: Edges are lost, or give wrong answers. The key is `alarm/CODE`, or `alarm/CODE/edges` if a voter
//     would page for it.
//   - member, info: A member joins.
//   - leader, critical: A node has had [no leader](/docs/operate/notifications#without-a-leader) for `cluster.grace`.
//   - leader, warning: The leader changes.
//   - config, warning: A change causes a [large loss of names](/docs/change/safety#refuse-large-deletions) (`names-lost`), or the names are
//     back within the hour (`names-restored`).
//   - config, warning: The [feature level](/docs/operate/upgrade#switch-on-the-new-features) is going to rise by itself, and
//     will change the answers of some services (`upgrade`).
//   - config, info: The configuration changes.
//   - drill, warning: A drill ends without success, or recovery takes longer than the drill's target
//     (`missed-rto`).
//   - drill, info: A drill starts, or ends successfully.
//   - dnssec, critical: The parent of a signed zone has a DS record that matches none of its keys.
//   - dnssec, warning: A [signed zone](/docs/zones/dnssec) needs you to act, such as to publish a DS record.
//   - access, info: A user becomes an admin (`admin-added`), there is a new admin token (`admin-token-added`), or single
//     sign-on changes (`sso-changed`). PagerDuty never gets this event, and Alertmanager only if its route lists it.
var (
	Severities   = []string{Info, Warning, Critical}
	NoticeEvents = []string{"endpoint", "pool", "region", "service", "control", "safety", "member", "leader", "config", "drill", EventDNSSEC, EventAccess}
)

// EventDNSSEC is the event of a signed zone that needs an operator. Routes may name it from feature.Zones.
const EventDNSSEC = "dnssec"

// RoutesDNSSEC reports whether the receiver's route lists DNSSEC events explicitly.
func (r Receiver) RoutesDNSSEC() bool {
	return r.Route != nil && slices.Contains(r.Route.Events, EventDNSSEC)
}

// EventAccess is the event of a change in who can administer the cluster. Routes may name it from feature.AccessEvents.
const EventAccess = "access"

// routesAccess reports whether the receiver's route lists access events explicitly.
func (r Receiver) routesAccess() bool {
	return r.Route != nil && slices.Contains(r.Route.Events, EventAccess)
}

// MaxReceivers is the maximum number of receivers in a configuration.
const MaxReceivers = 32

// MaxIncidents is the maximum number of open incidents for individual objects at one receiver.
const MaxIncidents = 200

// Wants reports whether the notice matches the receiver's route.
func (r *Receiver) Wants(n *Notice) bool {
	if n.Event == EventAccess && r.Alertmanager != nil && !r.routesAccess() {
		return false // its default route may page for any alert
	}

	o := r.Route
	if o == nil {
		return true
	}

	some := func(list []string, has ...string) bool {
		return len(list) == 0 || slices.ContainsFunc(has, func(h string) bool { return slices.Contains(list, h) })
	}

	services := make([]string, len(o.Services))
	for i, s := range o.Services {
		services[i] = s.String()
	}
	return some(o.Events, n.Event) && some(o.Severities, n.Severity) && some(o.Regions, n.Regions...) && some(services, n.Services...)
}

// ReadByPeople reports whether the receiver gets one page for each cause, instead of a notice for each object.
func (r *Receiver) ReadByPeople() bool { return r.Webhook == nil && r.Alertmanager == nil }

// WantsOutages reports whether the receiver is told of outages, at least of those in some regions or services.
func (r *Receiver) WantsOutages() bool {
	n := Notice{Severity: Critical}
	if r.Route != nil {
		n.Regions = r.Route.Regions
		for _, name := range r.Route.Services {
			n.Services = append(n.Services, name.String())
		}
	}

	return slices.ContainsFunc([]string{"pool", "region", "service"}, func(event string) bool {
		n.Event = event
		return r.Wants(&n)
	})
}

// ValidateAt adds to p the mistakes in r at a feature level. at is its JSON pointer, and the keys of regions and owners
// are the regions and the services' names that its route may refer to.
func (r *Receiver) ValidateAt(level int, at string, regions map[string]int, owners map[dnszone.Name]string, p *apierr.Problems) {
	if n := len(r.kinds()); n != 1 {
		p.Add(at, "a receiver needs exactly one of webhook, slack, pagerduty, alertmanager, email, teams or discord; found %d", n)
	}
	if r.Name == "deliveries" { // the API uses that path
		p.Add(at+"/name", "a receiver cannot be called deliveries, because the API reserves that name; choose another name")
	}

	if where, text := r.URL(); where != "" {
		if err := CheckReceiverURL(text); err != nil {
			p.AddSyntax(at+where, "%v", err)
		}
	}

	if r.Email != nil {
		r.Email.validate(at+"/email", p)
	}

	for pointer, ref := range r.Secrets() {
		if err := apierr.CheckLabel(ref.Secret); err != nil {
			p.Add(at+pointer, "%v", err)
		}
	}

	if r.Route == nil {
		return
	}

	for i, name := range r.Route.Regions {
		if _, ok := regions[name]; !ok {
			p.AddMissing("region/"+name, fmt.Sprintf("%s/route/regions/%d", at, i), "there is no region %q", name)
		}
	}

	for i, name := range r.Route.Services {
		if _, ok := owners[name]; !ok {
			p.AddMissing("service/"+name.String(), fmt.Sprintf("%s/route/services/%d", at, i), "there is no service %s", name)
		}
	}

	validateEachOneOf(p, at+"/route/severities", "severity", r.Route.Severities, Severities)
	known := NoticeEvents
	switch { // stored refusals list the earlier events
	case level >= feature.AccessEvents:
	case r.RoutesDNSSEC():
		known = known[:slices.Index(known, EventAccess)]
	default:
		known = known[:slices.Index(known, EventDNSSEC)]
	}
	validateEachOneOf(p, at+"/route/events", "event", r.Route.Events, known)
}

// validateEachOneOf adds a problem for each element of list that is not in known.
func validateEachOneOf(p *apierr.Problems, at, what string, list, known []string) {
	for i, v := range list {
		validate.OneOf(p, fmt.Sprintf("%s/%d", at, i), what, v, known...)
	}
}

// CheckReceiverURL returns an error unless text is a valid URL for a receiver or webhook. The error never quotes the
// URL, which may be a credential.
func CheckReceiverURL(text string) error {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Host == "" || len(text) > 2048:
		return message.Errorf("expected a URL of at most 2048 bytes, such as https://alerts.example.com/meridian")
	case u.Scheme != "https" && u.Scheme != "http":
		return fmt.Errorf("the URL has to begin with https:// (or http://, to hosts that the node's notifications.allow lists)")
	case u.User != nil:
		return fmt.Errorf("the URL has credentials in it; put them into a secret")
	case u.Fragment != "":
		return fmt.Errorf("the URL has a fragment (#...), which is never sent")
	}

	return nil
}

// credentialParams lists the words that suggest that a URL parameter holds a credential.
var credentialParams = []string{"token", "key", "apikey", "secret", "sig", "signature", "password", "auth", "code", "credential"}

// Warnings returns a warning for each parameter of the receiver's URL that looks like a credential. Such a URL is
// allowed, because some receivers accept credentials nowhere else.
func (r *Receiver) Warnings() (list []string) {
	for _, s := range r.WarningSentences() {
		list = append(list, s.Text)
	}
	return list
}

// WarningSentences is like Warnings, but returns sentences. Those about a webhook have no code.
func (r *Receiver) WarningSentences() (list []message.Sentence) {
	_, text := r.URL()
	u, err := url.Parse(text)
	if err != nil {
		return nil
	}

	const store = "store it as a secret (meridian secret set), and refer to it in "
	code := message.CredentialInURL
	var advice, key string
	switch {
	case r.Webhook != nil:
		code = ""
		advice = "webhook.url cannot be a secret, so if the receiver can verify a signature, use webhook.secret instead"
	case r.PagerDuty != nil:
		key = "pagerduty.routingKey"
		advice = store + key
	case r.Alertmanager != nil:
		key = "alertmanager.authorization"
		advice = store + key
	}

	for _, pair := range strings.FieldsFunc(u.RawQuery, func(c rune) bool { return c == '&' || c == ';' }) {
		name, value, _ := strings.Cut(pair, "=")
		words := strings.FieldsFunc(strings.ToLower(name), func(c rune) bool { return c < 'a' || c > 'z' })
		if value != "" && slices.ContainsFunc(words, func(w string) bool { return slices.Contains(credentialParams, w) }) {
			warning := fmt.Sprintf("receiver %s: %q in its URL looks like a credential, and anyone who can read the configuration can see it; %s", r.Name, name, advice)
			list = append(list, *message.NewSentence(warning, code, r.Name, name, key))
		}
	}
	return list
}

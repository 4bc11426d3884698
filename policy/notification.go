package policy

import (
	"fmt"
	"iter"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/message"
)

// Receiver is a destination for notifications. Exactly one of Webhook, Slack, PagerDuty and Alertmanager is set.
type Receiver struct {
	Name         string                `json:"name"`
	Webhook      *WebhookReceiver      `json:"webhook,omitempty"`
	Slack        *SlackReceiver        `json:"slack,omitempty"`
	PagerDuty    *PagerDutyReceiver    `json:"pagerduty,omitempty"`
	Alertmanager *AlertmanagerReceiver `json:"alertmanager,omitempty"`
	Route        *Route                `json:"route,omitempty"` // default everything
}

// WebhookReceiver receives notifications as JSON, signed if Secret is set.
type WebhookReceiver struct {
	URL    string     `json:"url"`
	Secret *SecretRef `json:"secret,omitempty"`
}

// SlackReceiver is a Slack incoming webhook. Its URL is a credential.
type SlackReceiver struct {
	URL SecretRef `json:"url"`
}

// PagerDutyReceiver receives notifications through version 2 of PagerDuty's Events API.
type PagerDutyReceiver struct {
	RoutingKey SecretRef `json:"routingKey"`
	URL        string    `json:"url,omitempty"` // default PagerDutyURL
}

// PagerDutyURL is the default URL of a PagerDutyReceiver.
const PagerDutyURL = "https://events.pagerduty.com/v2/enqueue"

// AlertmanagerReceiver is a Prometheus Alertmanager.
type AlertmanagerReceiver struct {
	URL           string     `json:"url"` // without /api/v2/alerts
	Authorization *SecretRef `json:"authorization,omitempty"`
}

// Route filters the notices that a receiver gets. A notice must match some entry of each list; an empty list matches
// everything.
type Route struct {
	Regions    []string `json:"regions,omitempty"`
	Services   []Name   `json:"services,omitempty"`
	Severities []string `json:"severities,omitempty"`
	Events     []string `json:"events,omitempty"`
}

// The severities of a Notice.
const (
	Info     = "info"
	Warning  = "warning"
	Critical = "critical"
)

// Severities and NoticeEvents list the values that a Route accepts.
var (
	Severities   = []string{Info, Warning, Critical}
	NoticeEvents = []string{"endpoint", "pool", "region", "service", "control", "safety", "member", "leader", "config", "drill", EventDNSSEC}
)

// EventDNSSEC is the event of a signed zone that needs an operator. Routes may name it from FeatureZones.
const EventDNSSEC = "dnssec"

func (r Receiver) routesDNSSEC() bool {
	return r.Route != nil && slices.Contains(r.Route.Events, EventDNSSEC)
}

// MaxReceivers is the maximum number of receivers in a configuration.
const MaxReceivers = 32

// MaxIncidents is the maximum number of open incidents for individual objects at one receiver.
const MaxIncidents = 200

// Notice is one alert or event to be sent to receivers.
type Notice struct {
	ID       string    `json:"id"`    // the same on every node and in every retry
	Event    string    `json:"event"` // one of NoticeEvents
	What     string    `json:"what"`  // "down", "up", "put", "lifted", "expired", "refused", "paused", "returning", "lost", "back", "joined", "removed", "changed", "missed-rto", or how a drill ended
	Firing   bool      `json:"firing"`
	Resolves bool      `json:"resolves"` // it resolves an earlier notice with the same Key
	Severity string    `json:"severity"` // the incident's severity, also when it is resolved
	Key      string    `json:"key"`      // identifies the incident, such as "endpoint/web-eu/a"
	Regions  []string  `json:"regions,omitempty"`
	Services []string  `json:"services,omitempty"`
	Text     string    `json:"text"` // one line for a person
	At       time.Time `json:"at"`
	Index    uint64    `json:"index"` // log index of the change that caused it
}

// The values of Delivery.Status.
const (
	Delivered = "delivered"
	Retrying  = "retrying"
	Failed    = "failed" // no more retries
)

// Delivery is one message to a receiver.
type Delivery struct {
	ID       string    `json:"id"` // the same in each attempt, and under a new leader
	Receiver string    `json:"receiver"`
	At       time.Time `json:"at"` // of the last attempt
	Status   string    `json:"status"`
	Attempts int       `json:"attempts"`
	Notices  int       `json:"notices"` // number of notices in the message
	Text     string    `json:"text"`    // text of the first notice
	Code     int       `json:"code,omitempty"`
	Error    string    `json:"error,omitempty"` // never contains a URL or a credential
	Test     bool      `json:"test,omitempty"`
}

// ReceiverStatus summarizes the recent deliveries to one receiver.
type ReceiverStatus struct {
	Name        string    `json:"name"`
	Kind        string    `json:"kind"`
	LastSuccess time.Time `json:"lastSuccess,omitzero"`
	LastFailure time.Time `json:"lastFailure,omitzero"`
	Failing     string    `json:"failing,omitempty"` // why the last delivery failed
}

// Notifications is the delivery status of all receivers, as known to the leader.
type Notifications struct {
	Node       string           `json:"node"` // the leader, which does the deliveries
	Receivers  []ReceiverStatus `json:"receivers"`
	Deliveries []Delivery       `json:"deliveries"` // newest first, since that node became leader
}

// Wants reports whether the notice matches the receiver's route.
func (r *Receiver) Wants(n *Notice) bool {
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

// Secrets iterates over the secrets that the receiver refers to, each with its JSON pointer.
func (r *Receiver) Secrets() iter.Seq2[string, *SecretRef] {
	return func(yield func(string, *SecretRef) bool) {
		if r.Webhook != nil && r.Webhook.Secret != nil && !yield("/webhook/secret/secret", r.Webhook.Secret) ||
			r.Slack != nil && !yield("/slack/url/secret", &r.Slack.URL) ||
			r.PagerDuty != nil && !yield("/pagerduty/routingKey/secret", &r.PagerDuty.RoutingKey) {
			return
		}
		if r.Alertmanager != nil && r.Alertmanager.Authorization != nil {
			yield("/alertmanager/authorization/secret", r.Alertmanager.Authorization)
		}
	}
}

// Kind returns "webhook", "slack", "pagerduty" or "alertmanager".
func (r *Receiver) Kind() string {
	switch {
	case r.Webhook != nil:
		return "webhook"
	case r.Slack != nil:
		return "slack"
	case r.PagerDuty != nil:
		return "pagerduty"
	}
	return "alertmanager"
}

// URL returns the receiver's URL and its JSON pointer. Both are empty if the URL is a secret.
func (r *Receiver) URL() (at, url string) {
	switch {
	case r.Webhook != nil:
		return "/webhook/url", r.Webhook.URL
	case r.PagerDuty != nil && r.PagerDuty.URL == "":
		return "/pagerduty/url", PagerDutyURL
	case r.PagerDuty != nil:
		return "/pagerduty/url", r.PagerDuty.URL
	case r.Alertmanager != nil:
		return "/alertmanager/url", r.Alertmanager.URL
	}
	return "", ""
}

func (r *Receiver) validate(at string, regions map[string]int, owners map[Name]string, p *Problems) {
	n := 0
	for _, exists := range []bool{r.Webhook != nil, r.Slack != nil, r.PagerDuty != nil, r.Alertmanager != nil} {
		if exists {
			n++
		}
	}
	if n != 1 {
		p.Add(at, "a receiver needs exactly one of webhook, slack, pagerduty or alertmanager; found %d", n)
	}
	if r.Name == "deliveries" { // the API uses that path
		p.Add(at+"/name", "a receiver cannot be called deliveries")
	}
	if where, text := r.URL(); where != "" {
		if err := CheckReceiverURL(text); err != nil {
			p.AddSyntax(at+where, "%v", err)
		}
	}
	for pointer, ref := range r.Secrets() {
		if err := CheckLabel(ref.Secret); err != nil {
			p.Add(at+pointer, "%v", err)
		}
	}
	if r.Route == nil {
		return
	}
	for i, name := range r.Route.Regions {
		if _, ok := regions[name]; !ok {
			p.Add(fmt.Sprintf("%s/route/regions/%d", at, i), "there is no region %q", name)
		}
	}
	for i, name := range r.Route.Services {
		if _, ok := owners[name]; !ok {
			p.Add(fmt.Sprintf("%s/route/services/%d", at, i), "there is no service %s", name)
		}
	}
	validateEachOneOf(p, at+"/route/severities", "severity", r.Route.Severities, Severities)
	known := NoticeEvents
	if !r.routesDNSSEC() { // stored refusals list the earlier events
		known = known[:slices.Index(known, EventDNSSEC)]
	}
	validateEachOneOf(p, at+"/route/events", "event", r.Route.Events, known)
}

// validateEachOneOf adds a problem for each element of list that is not in known.
func validateEachOneOf(p *Problems, at, what string, list, known []string) {
	for i, v := range list {
		oneOf(p, fmt.Sprintf("%s/%d", at, i), what, v, known...)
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
	_, text := r.URL()
	u, err := url.Parse(text)
	if err != nil {
		return nil
	}
	place := ""
	switch {
	case r.Webhook != nil:
		place = "verify the signature with webhook.secret instead"
	case r.PagerDuty != nil:
		place = "put the key in pagerduty.routingKey"
	case r.Alertmanager != nil:
		place = "put it in alertmanager.authorization"
	}
	for _, pair := range strings.FieldsFunc(u.RawQuery, func(c rune) bool { return c == '&' || c == ';' }) {
		name, value, _ := strings.Cut(pair, "=")
		words := strings.FieldsFunc(strings.ToLower(name), func(c rune) bool { return c < 'a' || c > 'z' })
		if value != "" && slices.ContainsFunc(words, func(w string) bool { return slices.Contains(credentialParams, w) }) {
			list = append(list, fmt.Sprintf("receiver %s: %q in its URL looks like a credential, and anyone who can read the configuration can see it; store it as a secret (meridian secret set) and refer to it by name: %s", r.Name, name, place))
		}
	}
	return list
}

// WebhookCall is one request to a webhook. Its key lets the recipient detect duplicates.
type WebhookCall struct {
	URL    string
	Secret *SecretRef
	Key    string // "d17/promote"
	Body   []byte
}

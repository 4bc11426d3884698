package policy

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestReceiversAreValidated(t *testing.T) {
	base := Config{Regions: []Region{{Name: "us"}}, Pools: []Pool{{Name: "us", Endpoints: []Endpoint{{Name: "a", Hostname: dnszone.MustName("x.example.net")}}}},
		Services: []Service{{Name: dnszone.MustName("www.example.com"), Steer: Steering{Pool: "us"}}}}
	hook := &notification.WebhookReceiver{URL: "https://example.net/hook"}
	for pointer, r := range map[string]notification.Receiver{
		"":                                    {Name: "ops", Webhook: hook, Route: &notification.Route{Regions: []string{"us"}, Services: []dnszone.Name{dnszone.MustName("www.example.com")}, Severities: notification.Severities, Events: notification.NoticeEvents}},
		"/notifications/0":                    {Name: "ops"},
		"/notifications/0/name":               {Name: "deliveries", Webhook: hook},
		"/notifications/0/webhook/url":        {Name: "ops", Webhook: &notification.WebhookReceiver{URL: "ftp://example.net"}},
		"/notifications/0/pagerduty/url":      {Name: "ops", PagerDuty: &notification.PagerDutyReceiver{RoutingKey: secrets.Ref{Secret: "k"}, URL: "https://u:p@example.net"}},
		"/notifications/0/alertmanager/url":   {Name: "ops", Alertmanager: &notification.AlertmanagerReceiver{URL: "example.net:9093"}},
		"/notifications/0/slack/url/secret":   {Name: "ops", Slack: &notification.SlackReceiver{}},
		"/notifications/0/route/regions/0":    {Name: "ops", Webhook: hook, Route: &notification.Route{Regions: []string{"mars"}}},
		"/notifications/0/route/services/0":   {Name: "ops", Webhook: hook, Route: &notification.Route{Services: []dnszone.Name{dnszone.MustName("w.example.com")}}},
		"/notifications/0/route/severities/1": {Name: "ops", Webhook: hook, Route: &notification.Route{Severities: []string{"info", "bad"}}},
		"/notifications/0/route/events/0":     {Name: "ops", Webhook: hook, Route: &notification.Route{Events: []string{"endpoint.down"}}},
	} {
		c := base
		c.Notifications = []notification.Receiver{r}
		err := c.Validate()
		if pointer == "" {
			if err != nil {
				t.Error(err)
			}
			continue
		}

		if e, ok := err.(*apierr.Error); !ok || len(e.Problems) != 1 || e.Problems[0].Pointer != pointer {
			t.Errorf("want one mistake at %s: %v", pointer, err)
		}
	}
}

func TestReceiverRouteMatching(t *testing.T) {
	n := &notification.Notice{Event: "pool", Severity: notification.Critical, Regions: []string{"us", "eu"}, Services: []string{"www.example.com"}}
	for _, c := range []struct {
		route *notification.Route
		want  bool
	}{
		{nil, true}, {&notification.Route{}, true},
		{&notification.Route{Regions: []string{"eu"}}, true}, {&notification.Route{Regions: []string{"ap"}}, false},
		{&notification.Route{Events: []string{"endpoint", "pool"}, Severities: []string{notification.Critical}}, true}, {&notification.Route{Events: []string{"pool"}, Severities: []string{notification.Info}}, false},
		{&notification.Route{Services: []dnszone.Name{dnszone.MustName("www.example.com")}}, true}, {&notification.Route{Services: []dnszone.Name{dnszone.MustName("x.example.com")}}, false},
	} {
		if got := (&notification.Receiver{Route: c.route}).Wants(n); got != c.want {
			t.Errorf("route %+v: Wants() = %v, want %v", c.route, got, c.want)
		}
	}
}

// A URL parameter that looks like a credential causes a warning that does not quote its value.
func TestReceiverWarnings(t *testing.T) {
	for url, want := range map[string]string{
		"https://example.net/hook?token=abcdef":         `"token"`,
		"https://example.net/hook?a=1&api_key=abcdef":   `"api_key"`,
		"https://example.net/h?X-Amz-Signature=abcdef":  `"X-Amz-Signature"`,
		"https://example.net/h?sv=1&sig=abcdef&se=2026": `"sig"`,
		"https://example.net/h?secret=":                 "",
		"https://example.net/token/hook?monkey=a":       "",
		"https://example.net/hook":                      "",
	} {
		r := &notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: url}}
		list := r.Warnings()
		if (want == "") != (len(list) == 0) || (want != "" && (len(list) != 1 || !strings.Contains(list[0], want) || !strings.Contains(list[0], "webhook.secret") || strings.Contains(list[0], "abcdef"))) {
			t.Errorf("Warnings() for %s = %q, want one naming %q (none if empty) and webhook.secret, not the value",
				url, list, want)
		}
	}

	if list := (&notification.Receiver{Slack: &notification.SlackReceiver{URL: secrets.Ref{Secret: "s"}}}).Warnings(); len(list) > 0 {
		t.Errorf("Warnings() for a URL in a secret = %q, want none", list)
	}
}

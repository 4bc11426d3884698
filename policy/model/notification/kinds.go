package notification

import (
	"cmp"
	"iter"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// kind holds what all kinds of receivers have in common.
type kind struct {
	name    string
	level   int     // the feature level that introduced it
	url     *string // nil if it has none, or that is a secret
	secrets []secretField
}

// secretField is a key that can refer to a secret.
type secretField struct {
	key string
	ref *secrets.Ref // nil if it is not set
}

// kinds describes each kind that is set. A valid receiver has one.
func (r *Receiver) kinds() (list []kind) {
	add := func(name string, level int, url *string, fields ...secretField) {
		list = append(list, kind{name, level, url, fields})
	}

	if k := r.Webhook; k != nil {
		add("webhook", feature.Review, &k.URL, secretField{"secret", k.Secret})
	}
	if k := r.Slack; k != nil {
		add("slack", feature.Review, nil, secretField{"url", &k.URL})
	}
	if k := r.PagerDuty; k != nil {
		add("pagerduty", feature.Review, new(cmp.Or(k.URL, PagerDutyURL)), secretField{"routingKey", &k.RoutingKey})
	}
	if k := r.Alertmanager; k != nil {
		add("alertmanager", feature.Review, &k.URL, secretField{"authorization", k.Authorization})
	}
	if k := r.Email; k != nil {
		add("email", feature.Receivers, nil, secretField{"password", k.Password}, secretField{"ca", k.CA})
	}
	if k := r.Teams; k != nil {
		add("teams", feature.Receivers, nil, secretField{"url", &k.URL})
	}
	if k := r.Discord; k != nil {
		add("discord", feature.Receivers, nil, secretField{"url", &k.URL})
	}
	return list
}

// Kind returns the key of the receiver's kind, such as "slack", or "" if it has none.
func (r *Receiver) Kind() string {
	if list := r.kinds(); len(list) > 0 {
		return list[0].name
	}
	return ""
}

// Feature returns the feature level that the receiver needs.
func (r *Receiver) Feature() int {
	level := feature.Review
	if r.RoutesDNSSEC() {
		level = feature.Zones
	}
	if r.routesAccess() {
		level = feature.AccessEvents
	}

	for _, k := range r.kinds() {
		level = max(level, k.level)
	}
	return level
}

// URL returns the receiver's URL and its JSON pointer. Both are empty if it has none, or the URL is a secret.
func (r *Receiver) URL() (at, url string) {
	for _, k := range r.kinds() {
		if k.url != nil {
			return "/" + k.name + "/url", *k.url
		}
	}
	return "", ""
}

// Secrets iterates over the secrets that the receiver refers to, each with its JSON pointer.
func (r *Receiver) Secrets() iter.Seq2[string, *secrets.Ref] {
	return func(yield func(string, *secrets.Ref) bool) {
		for _, k := range r.kinds() {
			for _, f := range k.secrets {
				if f.ref != nil && !yield("/"+k.name+"/"+f.key+"/secret", f.ref) {
					return
				}
			}
		}
	}
}

package impact

import (
	"reflect"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// A reference that Uses does not know would escape scopes and bindings.
func TestEverySecretReferenceIsKnown(t *testing.T) {
	known := []string{
		"AlertmanagerReceiver.Authorization", "CassandraCheck.Password", "ChatReceiver.URL", "DatabaseCheck.Password", "DatabaseCheck.Pin", "DrillWebhook.Secret",
		"EmailReceiver.CA", "EmailReceiver.Password", "HTTPCheck.Authorization", "HTTPCheck.SecretHeaders",
		"PagerDutyReceiver.RoutingKey", "PatroniSwitchover.Authorization", "PrimaryTLS.CA", "PrimaryTLS.ClientCertificate", "RedisCheck.Password",
		"Sentinels.Password", "SlackReceiver.URL", "TLSTrust.CA", "TLSTrust.ClientCertificate", "WebhookReceiver.Secret",
	}

	var found []string
	seen := map[reflect.Type]bool{}
	var walk func(typ reflect.Type, field string)
	walk = func(typ reflect.Type, field string) {
		switch kind := typ.Kind(); {
		case typ == reflect.TypeFor[secrets.Ref]():
			found = append(found, field)
		case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map:
			walk(typ.Elem(), field)
		case kind == reflect.Struct && !seen[typ]:
			seen[typ] = true
			for f := range typ.Fields() {
				walk(f.Type, typ.Name()+"."+f.Name)
			}
		}
	}

	walk(reflect.TypeFor[policy.Config](), "")
	slices.Sort(found)
	if !slices.Equal(found, known) {
		t.Errorf("the configuration has the references %q; make sure that Uses finds their destinations, and list them here", found)
	}
}

// A CA's certificate is sent nowhere, so a header with that name must not pass for one.
func TestSecretHeaderIsAlwaysSent(t *testing.T) {
	for _, name := range []string{"X-Api-Key", "ca", "pin", "clientCertificate"} {
		if got := purposeOf("/https/secretHeaders/" + name + "/secret"); got != Probe {
			t.Errorf("the header %s has the purpose %q", name, got)
		}
	}
}

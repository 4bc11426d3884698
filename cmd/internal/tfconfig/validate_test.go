package tfconfig

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// fromJSON decodes an object in which "?" stands for an unknown value.
func fromJSON(t *testing.T, text string) Object {
	var mark func(any) any
	mark = func(v any) any {
		switch v := v.(type) {
		case Object:
			for key := range v {
				v[key] = mark(v[key])
			}
		case []any:
			for i := range v {
				v[i] = mark(v[i])
			}
		case string:
			if v == "?" {
				return Unknown{}
			}
		}

		return v
	}

	var o Object
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		t.Fatal(err)
	}
	return mark(o).(Object)
}

func TestValidateBesideUnknownValues(t *testing.T) {
	for _, c := range []struct{ resource, object, want string }{ // want lists the pointers of the mistakes
		{"record_set", `{"zone":"?","name":"a.example.com","type":"A","ttl":"?","records":["?","nope","192.0.2.1"]}`, "/records/1"},
		{"record_set", `{"zone":"example.com","name":"www","type":"?","ttl":1,"records":["x"]}`, "/name"},
		{"record_set", `{"zone":"example.com","name":"?","type":"AX","ttl":1,"records":"?"}`, "/type"},
		{"record_set", `{"zone":"?","name":"?","type":"NS","ttl":1,"records":["?"]}`, ""},
		{"record_set", `{"zone":"?","name":"@","type":"NS","ttl":1,"records":["?"]}`, "/type"},
		{"pool", `{"name":"?","endpoints":["?",{"name":"a","address":"?"},{"name":"b","address":"nope"}]}`, "/endpoints/2/address"},
		{"pool", `{"name":"p","endpoints":[{"name":"a","records":{"TXT":["?"]}}]}`, ""},
		{"endpoint", `{"pool":"?","name":"?","address":"nope"}`, "/address"},
		{"monitor", `{"name":"?","interval":"soon","http":{"authorization":{"secret":"?"}}}`, "/interval"},
		{"service", `{"names":["?"],"ttl":{"max":"?","min":5},"steer":{"failover":["?",{"pool":"?"}]}}`, ""},
		{"zone", `{"name":"?","nameservers":["ns1.example.net"]}`, ""},
		{"zone", `{"name":"example.com","nameservers":["?"],"hostmaster":"a@example.com"}`, "/hostmaster"},
		{"token", `{"name":"t","role":"viewer","scopes":["?"]}`, ""},
		{"tsig_key", `{"name":"?","grants":["?"]}`, ""},
	} {
		err := Find(c.resource).Validate(fromJSON(t, c.object))
		var got []string
		if refusal, ok := errors.AsType[*apierr.Error](err); ok {
			for _, p := range refusal.Problems {
				got = append(got, p.Pointer)
			}
		}

		if !slices.Equal(got, strings.Fields(c.want)) || (err == nil) != (c.want == "") {
			t.Errorf("%s %s: got %q (%v), want %q", c.resource, c.object, got, err, c.want)
		}
	}
}

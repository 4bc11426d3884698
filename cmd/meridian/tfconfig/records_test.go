package tfconfig

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/apierr"
)

func TestRoute53Spellings(t *testing.T) {
	long := strings.Repeat("k", 255)
	for _, c := range []struct{ typ, given, want string }{ // want is empty if the value is refused
		{"TXT", `v=DKIM1; p=ab""cd`, `"v=DKIM1; p=ab" "cd"`},
		{"txt", "a\" \"b\"\"c\r\n", `"a" "b" "c"`},
		{"TXT", long + `""`, `"` + long + `" ""`},
		{"TXT", `"a" "b"`, `"a" "b"`},
		{"TXT", `key=""`, `"key=\"\""`},
		{"TXT", `{"a":""}`, `"{\"a\":\"\"}"`},
		{"TXT", `say "a" "b" now`, `"say \"a\" \"b\" now"`},
		{"TXT", `a\"\"b`, `"a\"\"b"`},
		{"TXT", "lb.example.net", `"lb.example.net"`},
		{"CNAME", "LB-1.elb.example.net", "lb-1.elb.example.net."},
		{"CNAME", " lb.example.net\n", "lb.example.net."},
		{"CNAME", "lb.example.net.", "lb.example.net."},
		{"CNAME", "lb", ""},
		{"CNAME", `l\.b`, ""},
		{"CNAME", "@", ""},
		{"CNAME", "192.0.2.1", ""},
		{"MX", "10  mx.example.net", "10 mx.example.net."},
		{"MX", "0 .", "0 ."},
		{"MX", "10 mx", ""},
		{"SRV", "1 2 5060 sip.example.net", "1 2 5060 sip.example.net."},
		{"HTTPS", "1 cdn.example.net", "1 cdn.example.net."},
		{"NAPTR", `1 2 "s" "a b.c" "" _sip._udp.example.net`, `1 2 "s" "a b.c" "" _sip._udp.example.net.`},
	} {
		o, err := Find("record_set").Canonical(Object{"zone": "example.com", "name": "a.example.com", "type": c.typ, "ttl": 1, "records": []any{c.given}})
		var got any = ""
		if err == nil {
			got = o["records"].([]any)[0]
		}
		if got != c.want {
			t.Errorf("%s %q gives %q (%v), want %q", c.typ, c.given, got, err, c.want)
		}
	}
}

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

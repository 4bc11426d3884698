package tfconfig

import (
	"strings"
	"testing"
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

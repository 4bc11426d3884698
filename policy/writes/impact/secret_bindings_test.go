package impact

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestDestinations(t *testing.T) {
	hook := Use{Host: "hooks.example.com", Port: 443, URL: "https://hooks.example.com/ops"}
	for _, test := range []struct {
		pattern string
		use     Use
		want    bool
	}{
		{"10.0.0.0/24", Use{Host: "10.0.0.5", Port: 1}, true},
		{"10.0.0.0/24", Use{Host: "10.0.1.5", Port: 1}, false},
		{"10.0.0.0/24", Use{Host: "10.0.0.5.example.com"}, false},
		{"10.0.0.5:5432", Use{Host: "10.0.0.5", Port: 5432}, true},
		{"10.0.0.5:5432", Use{Host: "10.0.0.5", Port: 80}, false},
		{"2001:db8::/32", Use{Host: "2001:db8::1"}, true},
		{"[2001:db8::/32]:53", Use{Host: "2001:db8::1", Port: 53}, true},
		{"2001:db8::1", Use{Host: "2001:db8::1", Port: 53}, true},
		{"Hooks.Example.com.", hook, true},
		{"example.com", hook, false},
		{"*.example.com:443", hook, true},
		{"*.example.com", Use{Host: "example.com"}, false},
		{"*.example.com", Use{Host: "badexample.com"}, false},
		{"https://hooks.example.com/ops", hook, true},
		{"https://hooks.example.com/", hook, false},
		{"https://hooks.example.com/ops", Use{Host: "hooks.example.com", Port: 443}, false},
	} {
		b := &secrets.Binding{Destinations: []string{test.pattern}}
		if err := CheckBinding(b); err != nil || Allows(b, test.use) != test.want {
			t.Errorf("%s allows %s: want %v (%v)", test.pattern, test.use.Destination(), test.want, err)
		}
	}

	for _, bad := range []string{"", "*", ".", "10.0.0.5/24", "10.0.0.256", "10.0.0.0/33", "db:0", "db:x", ":80", "a.*.example.com", "ftp://example.com", "example.com/hook", "a,b"} {
		if CheckBinding(&secrets.Binding{Destinations: []string{bad}}) == nil {
			t.Errorf("%q is accepted", bad)
		}
	}

	if CheckBinding(&secrets.Binding{}) == nil || CheckBinding(&secrets.Binding{Uses: []string{"probes"}}) == nil {
		t.Error("an empty binding or an unknown use is accepted")
	}
}

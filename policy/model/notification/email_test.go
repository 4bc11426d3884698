package notification

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestEmailAddresses(t *testing.T) {
	for address, valid := range map[string]bool{
		"ops@example.com": true, "o'neil+dns.1@mail.example.com": true, "root@localhost": true,
		"": false, "ops": false, "a..b@example.com": false, "Ops <ops@example.com>": false, "a@example.com, b@example.com": false,
		"ops@example.com\n": false, "ops@example.com> NOTIFY=NEVER": false, "öps@example.com": false,
	} {
		for _, e := range []EmailReceiver{
			{Host: "smtp.example.com", From: address, To: []string{"a@example.com"}},
			{Host: "2001:db8::25", From: "a@example.com", To: []string{address}},
		} {
			var p apierr.Problems
			e.validate("", &p)
			if err := p.Err("invalid"); (err == nil) != valid {
				t.Errorf("from %q to %q: got the error %v, want valid %v", e.From, e.To, err, valid)
			}
		}
	}
}

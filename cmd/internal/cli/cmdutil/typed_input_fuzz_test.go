package cmdutil

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// ParseTime reads every time of RFC 3339 as package time does, and keeps the date that was typed.
func FuzzTime(f *testing.F) {
	for _, seed := range []string{"2026-12-26T03:04:05.5Z", "2026-12-26 03:04 utc", " 2026-12-26  3:04:05,1 +0530 IST", "2026-12-26T03:04-08", "2026-12-26 03:04"} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, text string) {
		got, ok := ParseTime(text)
		if want, err := time.Parse(time.RFC3339, text); err == nil && (!ok || !got.Equal(want)) {
			t.Errorf("%q gives %v, %v; want %v", text, got, ok, want)
		}

		if again, _ := ParseTime(got.Format(time.RFC3339Nano)); ok && (!again.Equal(got) || !strings.Contains(text, got.Format(time.DateOnly))) {
			t.Errorf("%q gives %v, which reads back as %v", text, got, again)
		}
	})
}

// A name that ParseOwner completes is in the zone, and completing it again changes nothing.
func FuzzOwner(f *testing.F) {
	for _, seed := range []string{"www", "@", "*.a", "www.example.com", "www.example.org", "www.", `a\.b`, "_sip._tcp", "bücher"} {
		f.Add("example.com", seed)
	}

	f.Fuzz(func(t *testing.T, zone, text string) {
		full, err := ParseOwner(zone, text)
		if err != nil || full == text {
			return
		}

		apex, _ := dnszone.ParseName(zone)
		if name, err := dnszone.ParseName(full); err == nil && !name.Under(apex) {
			t.Errorf("%q gives %q, which is not in %s", text, full, apex)
		}
		if again, err := ParseOwner(zone, full); again != full {
			t.Errorf("%q gives %q, and then %q, %v", text, full, again, err)
		}
	})
}

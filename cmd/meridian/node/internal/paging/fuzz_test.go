package paging

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

type noFacts struct{}

func (noFacts) HasClients(notification.Notice) bool       { return true }
func (noFacts) Destinations([]notification.Notice) string { return "" }
func (noFacts) Suspect([]notification.Notice) string      { return "" }

// Whatever records a leader inherits, it resolves each of their pages once nothing fires.
func FuzzPageRecords(f *testing.F) {
	f.Add("pool/a\ncritical\npool/a\nendpoint/a/x|service/www\n\nservice/www", "pool/a")
	f.Add("pool/a|pool/a#2|member/ns1", "endpoint/a/x")
	f.Add(overflowKey+"|region/eu\nwarning\npool/a|pool/a\nwarning\npool/a", "service/www")

	f.Fuzz(func(t *testing.T, joined, key string) {
		records := strings.Split(joined, "|")
		p, now := New(DefaultTiming, records), time.Unix(1e9, 0)
		firing := []Problem{{Notice: notification.Notice{Key: key, Severity: notification.Critical}}}

		var resolved []string
		for step := range 6 {
			if step == 2 {
				firing = nil
			}

			for _, v := range p.Step(firing, noFacts{}, now) {
				if v.What == whatResolved {
					resolved = append(resolved, v.Key)
				}
			}
			now = now.Add(DefaultTiming.Linger)
		}

		for _, record := range records {
			if !slices.Contains(resolved, keyOf(record)) {
				t.Errorf("resolved %q, want %q too", resolved, keyOf(record))
			}
		}
		if open := p.Records(nil, true); len(open) > 0 {
			t.Errorf("got the open pages %q, want none", open)
		}
	})
}

package paging

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// noFacts is a Facts for which every place has clients, and that knows nothing else.
type noFacts struct{}

func (noFacts) HasClients(notification.Notice) bool         { return true }
func (noFacts) Name(key string) string                      { return key }
func (noFacts) Destinations([]notification.Notice) string   { return "" }
func (noFacts) Plan([]notification.Notice) string           { return "" }
func (noFacts) Suspect([]notification.Notice) (_, _ string) { return "", "" }

// FuzzPageRecords checks that whatever records a leader inherits, it resolves each of their pages once nothing fires.
func FuzzPageRecords(f *testing.F) {
	f.Add("pool/a\ncritical\npool/a\nendpoint/a/x|service/www\n\nservice/www", "pool/a")
	f.Add("pool/a\nwarning\n"+`{"accepted":{"severity":"warning","parts":["pool/b"]},"destination":"x"}`, "pool/b")
	f.Add("pool/a|pool/a#2|member/ns1", "endpoint/a/x")
	f.Add(overflowKey+"|region/eu\nwarning\npool/a|pool/a\nwarning\npool/a", "service/www")

	f.Fuzz(func(t *testing.T, joined, key string) {
		records := strings.Split(joined, "|")
		p := New(DefaultTiming, records)
		now := time.Unix(1e9, 0)
		firing := []Problem{{Key: key, Severity: notification.Critical}}

		var resolved []string
		for step := range 6 {
			if step == 2 {
				firing = nil
			}

			due, _ := p.Step(firing, noFacts{}, now)
			for _, key := range due {
				v := p.Notice(key, noFacts{}, now)
				p.Sent(v, true)
				if v.Resolves {
					resolved = append(resolved, v.Key)
				}
			}
			now = now.Add(DefaultTiming.Linger)
		}

		for _, record := range records {
			if key, _, _ := strings.Cut(record, "\n"); !slices.Contains(resolved, key) {
				t.Errorf("resolved %q, want %q too", resolved, key)
			}
		}
		if open := p.Records(nil); len(open) > 0 {
			t.Errorf("got the open pages %q, want none", open)
		}
	})
}

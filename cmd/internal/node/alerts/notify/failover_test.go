package notify

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestNoticeSaysWhereClientsWent(t *testing.T) {
	for place, clients := range map[string]string{
		"us": "clients of www.example.com went to eu",
		"eu": "it is used by www.example.com", // as a spare
	} {
		s := newScenario(t)
		s.step(setVerdict("us", policy.Up))
		s.step(setVerdict("eu", policy.Up))

		text := s.step(setVerdict(place, policy.Down), "pool/"+place+" down", "region/"+place+" down")
		if want := place + " is down: server a (" + place + ".example.net), its only one, is down; " + clients; strings.Count(text, want) != 2 {
			t.Errorf("want %q for the pool and the region, got:\n%s", want, text)
		}
	}
}

func TestTotalOutageNamesNoDestination(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")

	text := s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down", "service/www.example.com down")
	if strings.Contains(text, "went to") {
		t.Errorf("the notices read like a failover:\n%s", text)
	}
}

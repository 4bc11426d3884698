package notify

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// lastText returns the text of the newest notice with a key.
func (s *shift) lastText(key string) string {
	s.Helper()

	list := noticesOf(s.n, key)
	if len(list) == 0 {
		s.Fatalf("got no notice about %s", key)
	}
	return list[len(list)-1].Text
}

func TestPartialRecoveryNamesItsPool(t *testing.T) {
	s := newShift(t, 2, notification.Route{})
	s.set(policy.Down, "us", 0, 2)
	s.set(policy.Up, "us", 0, 1)

	if got, want := s.lastText("endpoint/us0/a"), "server a (us.example.net) in pool us0 is up again"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReplacedServerIsNotUpAgain(t *testing.T) {
	s := newShift(t, 1, notification.Route{})
	s.set(policy.Down, "us", 0, 1)
	s.change(func(state *policy.State) {
		pool, _ := state.Pools.Get("us0")
		pool.Spec.Endpoints = slices.Clone(pool.Spec.Endpoints)
		pool.Spec.Endpoints[0].Hostname = dnszone.MustName("new.example.net")
		state.Pools.Set("us0", pool)
		setVerdict("us0", policy.Up)(state)
	})

	if got, want := s.lastText("endpoint/us0/a"), "server a (us.example.net) was replaced by a (new.example.net)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOutageNamesTheDrainedServer(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.change(func(state *policy.State) {
		state.Controls.Set("c1", policy.Control{ID: "c1", Target: "endpoint/us0/a", Action: policy.Drain})
	})
	s.set(policy.Down, "eu ap", 0, 1)

	want := "server a (us.example.net) works but is drained (to use it: meridian undrain c1)"
	if got := s.lastText("stranded/c1"); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}

func TestOutageGivesTheErrorOfTheLastPool(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	fail := func(pool, text string) {
		s.pass(1)
		s.change(func(state *policy.State) {
			check := pool + "/a@m"
			ballots := []policy.Ballot{{Vantage: "ns1", Status: policy.Down, Error: text}}
			state.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Down, Since: state.Clock, Ballots: ballots})
		})
	}

	fail("us0", "timeout")
	fail("ap0", "timeout")
	fail("eu0", "connection refused")
	s.pass(100)
	s.says("service/app0.example.com", "connection refused")
}

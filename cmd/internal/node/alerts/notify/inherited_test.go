package notify

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestInheritedPageEndsWithItsCause(t *testing.T) {
	s := newShift(t, 3, notification.Route{})
	s.set(policy.Down, "us", 0, 1)
	s.elect([]string{"pool/us0#of-lost\ncritical\npool/us0\nendpoint/us0/a\n{}"})
	s.wait(120, "+pool/us0#of-lost")

	s.set(policy.Up, "us", 0, 1)
	s.wait(60)
	s.wait(1, "-pool/us0#of-lost")
}

func TestPresumedPagesAreOnlyResolved(t *testing.T) {
	s := newShift(t, 3, notification.Route{})
	var records []string
	for _, key := range []string{"no-leader", "member/gone", "pool/us0", "pool/us1", "pool/eu0"} {
		records = append(records, key+"#of-lost\ncritical\n{}")
	}

	s.elect(records)
	s.wait(30)
	s.set(policy.Down, "us", 0, 3) // as the first probes find
	s.wait(30, "+region/us")
	s.wait(1, "-member/gone#of-lost", "-no-leader#of-lost", "-pool/eu0#of-lost")

	s.elect(s.sender.pager.Records(nil))
	s.wait(120)
	s.set(policy.Up, "us", 0, 3)
	s.wait(61, "-pool/us0#of-lost", "-pool/us1#of-lost", "-region/us")
}

func TestPresumedPageAwaitsTheProbes(t *testing.T) {
	s := newShift(t, 1, notification.Route{Events: []string{"pool"}})
	s.elect(nil)
	slow := paging.DefaultTiming
	slow.Detect = 5 * time.Minute
	s.sender.pager = paging.New(slow, []string{"no-leader#of-lost\ncritical\n{}", "pool/us0#of-lost\ncritical\n{}"})

	frozen := notification.Notice{Key: alarmKey + alarm.VerdictFrozen.Code, Event: "member", Firing: true, Severity: notification.Critical}
	s.n.AdoptProblems([]OpenProblem{{Notice: frozen}}, s.now())
	s.wait(400, "-no-leader#of-lost")

	s.n.AdoptProblems(nil, s.now())
	s.wait(359)
	s.wait(1, "-pool/us0#of-lost")
}

func TestRunningClusterKeepsItsPages(t *testing.T) {
	s := newShift(t, 1, notification.Route{})
	runs := true
	s.n.cfg.OriginAnswers = func() bool { return runs }

	const receipt = "\n" + `{"origin":["127.0.0.1:5300"]}`
	s.elect([]string{"no-leader#of-old\ncritical" + receipt, "pool/us0#of-old\ncritical\npool/us0" + receipt})
	s.wait(300)

	records := s.sender.pager.Records(nil)
	if len(records) != 2 || len(change.OriginOf(records[0]).Addresses) != 1 {
		t.Fatalf("the next leader gets the records %q, want both pages with their origin", records)
	}

	runs = false
	s.wait(59)
	s.wait(1, "-no-leader#of-old", "-pool/us0#of-old")
}

func TestInheritedPageKeepsItsDedupKey(t *testing.T) {
	if got, want := dedupKey("new", "pool/us#2#of-lost"), dedupKey("lost", "pool/us#2"); got != want {
		t.Errorf("the dedup key is %s, want %s", got, want)
	}
}

package notify

import (
	"errors"
	"log/slog"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func overload(services ...string) Problems {
	return Problems{Findings: []assess.Finding{{Code: assess.Overloaded, Target: "region/eu", Text: "overloaded", Services: services}}}
}

func fullDisks(members ...string) (p Problems) {
	for _, m := range members {
		p.Alarms = append(p.Alarms, policy.Alarm{Code: "disk", Severity: policy.SeverityCritical, Text: m + ": full", Members: []string{m}})
	}
	return p
}

// poll passes on problems as if they had lasted for holdFor.
func (s *shift) poll(p Problems) {
	s.n.ObserveProblems(p, s.now().Add(-holdFor))
	s.n.ObserveProblems(p, s.now())
}

func TestRefusedPagesAreRetriedSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRota(t, map[string]notification.Route{"duty": onlyCritical})
		d := r.desks["duty"]
		d.code = 400
		r.polled = fullDisks("ns1")
		r.set(policy.Down, "us", 0, 3)
		r.run(3600)
		if d.requests < 59 || d.requests > 62 {
			t.Errorf("got %d requests in an hour, want one a minute", d.requests)
		}

		d.code, d.poison = 202, "region/us"
		r.key = "repaired"
		r.run(2)
		if len(d.open) != 1 {
			t.Errorf("got the pages %v after the repair, want the one that the receiver can take", d.open)
		}
	})
}

func TestOnlyWhatMayHaveArrivedIsResolved(t *testing.T) {
	partly := attempt{connected: true, code: egress.MailAccepted, err: errors.New("one recipient is unknown")}
	for _, c := range []struct {
		reply       attempt
		first, then []string
	}{
		{refusal, nil, nil},
		{silence, nil, []string{"-region/us"}},
		{partly, []string{"+region/us"}, []string{"-region/us"}},
	} {
		s := newShift(t, 2, onlyCritical)
		s.reply = c.reply
		s.set(policy.Down, "us", 0, 2)
		s.wait(100, c.first...)

		s.set(policy.Up, "us", 0, 2)
		s.reply = attempt{}
		s.wait(100, c.then...)
	}
}

func TestWarningThatTurnsCriticalTakesANewKey(t *testing.T) {
	for _, receipts := range []bool{false, true} {
		s := newShift(t, 2, notification.Route{Events: []string{"region", "pool"}})
		s.change(drainUS)
		s.set(policy.Down, "us", 0, 2)
		s.wait(100, "+region/us")

		s.change(liftUS)
		s.wait(100, "+region/us#2")

		records := s.sender.pager.Records(nil)
		if !receipts { // as release 0.6.0 stored them
			for i := range records {
				records[i], _, _ = strings.Cut(records[i], "\n{")
			}
		}
		s.elect(records)
		s.wait(100)

		s.set(policy.Up, "us", 0, 2)
		s.wait(61, "-region/us", "-region/us#2")
	}
}

func TestReleasedRecordIsNeitherRepeatedNorResolved(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.set(policy.Down, "us", 0, 1)
	s.poll(fullDisks("ns1"))

	s.elect([]string{"alarm/disk\ncritical\nalarm/disk", "region/us\ncritical\nregion/us\npool/us0"})
	s.wait(100)
	s.elect(s.sender.pager.Records(nil))
	s.wait(100)
}

func TestOverloadReachesASecondTeam(t *testing.T) {
	s := newShift(t, 2, notification.Route{Services: []dnszone.Name{dnszone.MustName(app(1))}})
	s.poll(overload(app(0)))
	s.wait(100)
	s.poll(overload(app(0), app(1)))
	s.wait(100, "+overload/region/eu")

	if got := s.n.currentAlerts(s.sender.receiver, nil); len(got) != 2 || !slices.Equal(got[0].Services, []string{app(0)}) {
		t.Errorf("got the alerts %+v, want one with its first labels, and a further one", got)
	}

	s.poll(overload(app(0)))
	s.wait(100, "-overload/region/eu")
	s.poll(Problems{})
	if got := noticesOf(s.n, "overload/region/eu"); len(got) != 3 || len(got[1].Services) != 2 || len(got[2].Services) != 2 {
		t.Errorf("got the notices %+v, want the spread and the recovery to reach both teams' webhooks", got)
	}
}

func TestAlarmIsSentForMoreButNotForLess(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.poll(fullDisks("ns1"))
	s.wait(100, "+alarm/disk")

	s.elect(s.sender.pager.Records(nil))
	s.poll(fullDisks("ns1", "ns2"))
	s.wait(100, "~alarm/disk")
	s.says("alarm/disk", "ns2: full")

	s.poll(fullDisks("ns2"))
	s.wait(100)
}

func TestNodeThatStaysDeadHasItsOwnCurrentPage(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.set(policy.Down, "us", 0, 2)
	s.poll(Problems{Lost: map[string]time.Duration{"ns1": 10 * time.Second}})
	s.wait(20, "+region/us")

	s.set(policy.Up, "us", 0, 1)
	s.wait(3)
	s.set(policy.Up, "us", 1, 2)
	s.poll(Problems{Lost: map[string]time.Duration{"ns1": 114 * time.Second}})
	s.wait(100, "+member/ns1", "-region/us")
	s.says("member/ns1", "for 1m54s")
}

func TestNewRoutingKeyGetsTheOpenPage(t *testing.T) {
	p := newFakeReceiver(t, 202, 202, 503)
	w := newTestCluster(t, 1, notification.Receiver{
		Name: "duty", Route: &onlyCritical, PagerDuty: &notification.PagerDutyReceiver{RoutingKey: secrets.Ref{Secret: "key"}, URL: p.URL},
	})
	n := w.addNotifier()

	step := func(key string) {
		w.secrets["key"] = key
		n.newWorker(&w.State().Receivers.Ref("duty").Spec).step(t.Context(), time.Now())
	}

	w.setVerdicts(policy.Down, "eu/a@web")
	step("old")
	n = w.addNotifier() // the next leader
	w.apply(change.ExpireControls{})
	step("old")
	step("new")
	w.setVerdicts(policy.Up, "eu/a@web")
	step("new") // PagerDuty is down
	step("new")

	var got []string
	for _, m := range regexp.MustCompile(`"event_action":"(\w+)".*"routing_key":"(\w+)"`).FindAllStringSubmatch(allBodies(p), -1) {
		got = append(got, m[1]+" "+m[2])
	}
	if want := []string{"trigger old", "trigger new", "resolve new", "resolve new", "resolve old"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReturningNetworkHoldsBackTheLeaderlessPage(t *testing.T) {
	for leaderReturns, want := range map[bool]int{true: 0, false: 2} {
		p := newFakeReceiver(t)
		n := newTestCluster(t, 1, webhookTo(p)).addNotifier()
		voice, now := n.NewLeaderless(nil), time.Now()

		var connected atomic.Bool
		n.cfg.Check = func(netip.AddrPort) error {
			if !connected.Swap(true) {
				return errors.New("no route")
			}
			return nil
		}

		voice.Lost(t.Context(), View{}, now)
		voice.Lost(t.Context(), View{}, now.Add(time.Hour))
		if !leaderReturns {
			voice.Lost(t.Context(), View{}, now.Add(time.Hour+rejoinTime))
		}

		voice.Found(t.Context(), now.Add(2*time.Hour))
		if got := p.received(); len(got) != want {
			t.Errorf("the leader returns in time: %v; got %q, want %d messages", leaderReturns, got, want)
		}
	}
}

func TestFailedTestMentionsAnUnusedProxy(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "http://u:hunter2@127.0.0.1:9")
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t, 403))).addNotifier()

	if d, _ := n.Test(t.Context(), "ops"); !strings.Contains(d.Error, "HTTPS_PROXY is set") || strings.Contains(d.Error, "hunter2") {
		t.Errorf("got the error %q, want the variable's name without its value", d.Error)
	}
}

func TestLeaderlessNoticeIsSentForMoreButNotForLess(t *testing.T) {
	p := newFakeReceiver(t)
	voice := newTestCluster(t, 1, webhookTo(p)).addNotifier().NewLeaderless(nil)
	now := time.Now()

	for _, c := range []struct {
		view View
		want int // messages so far
	}{
		{View{Down: []string{app(0), app(1)}}, 1},
		{View{Down: []string{app(0)}}, 1},
		{View{Down: []string{app(0), app(1)}}, 1},
		{View{Down: []string{app(2)}}, 2},
		{View{Overloaded: []string{"region/us"}}, 3},
		{View{}, 3},
	} {
		now = now.Add(time.Minute)
		voice.Lost(t.Context(), c.view, now)
		if got := len(p.received()); got != c.want {
			t.Fatalf("%+v: got %d messages, want %d", c.view, got, c.want)
		}
	}
}

func TestReceiverOfAnotherKindGetsTheOpenPage(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.n.cfg.Secret = func(string) (string, error) { return "secret", nil }
	s.sender.receiver.Slack = &notification.SlackReceiver{}
	s.set(policy.Down, "us", 0, 1)
	s.wait(20, "+region/us")

	clear(s.open)
	s.sender.receiver = &notification.Receiver{Route: &onlyCritical, PagerDuty: &notification.PagerDutyReceiver{}}
	s.elect(s.sender.pager.Records(nil))
	s.wait(20, "+region/us")
}

func TestOverloadOfAFurtherServiceWakesNobodyTwice(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.poll(overload(app(0)))
	s.wait(100, "+overload/region/eu")
	s.poll(overload(app(0), app(1)))
	s.wait(100, "~overload/region/eu")
}

func TestEachEventHasItsOwnDeadline(t *testing.T) {
	s := newShift(t, 1, notification.Route{})
	s.n.cfg.Log = slog.New(slog.DiscardHandler)
	w, began := s.sender, s.now()

	s.reply = silence
	w.queue([]notification.Notice{{ID: "1", Key: "early"}}, began)
	w.queue([]notification.Notice{{ID: "2", Key: "late"}}, began.Add(retryFor-time.Minute))
	w.send(t.Context(), slices.Clone(w.events), began.Add(retryFor+time.Minute))
	if len(w.events) != 1 || w.events[0].Key != "late" {
		t.Errorf("got the queue %v after the first event's time, want the late event alone", w.events)
	}

	w.send(t.Context(), slices.Clone(w.events), began.Add(2*retryFor))
	if len(w.events) != 0 {
		t.Errorf("got the queue %v after the second event's time, want it empty", w.events)
	}
}

package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// A shift follows the pages of one receiver, second by second. Each service appN.example.com fails over from the pool usN
// to euN and then to apN.
type shift struct {
	*scenario
	sender *worker
	reply  attempt           // of the receiver
	got    []string          // what it has accepted during pass
	open   map[string]string // the texts of the pages, by key
}

func newShift(t *testing.T, services int, route notification.Route) *shift {
	s := &shift{scenario: newScenario(t), open: map[string]string{}}
	s.n.cfg.State = func() *policy.State { return s.state }
	s.n.cfg.Incidents = func(context.Context, string, []string) error { return nil }
	s.change(func(state *policy.State) {
		state.Feature, state.Clock = feature.Latest, time.Now().UnixNano()
		state.Members.Set("1", policy.Member{ID: "1", Node: "ns1", Region: "us"})
		state.Regions.Set("ap", policy.Object[policy.Region]{Spec: policy.Region{Name: "ap"}})

		pool, _ := state.Pools.Get("us")
		state.Services.Delete(www)
		state.Pools.Delete("us")
		state.Pools.Delete("eu")
		for i := range services {
			svc := policy.Service{Name: dnszone.MustName(fmt.Sprintf("app%d.example.com", i))}
			for _, region := range []string{"us", "eu", "ap"} {
				pool.Spec.Name, pool.Spec.Region = fmt.Sprint(region, i), region
				state.Pools.Set(pool.Spec.Name, pool)
				setVerdict(pool.Spec.Name, policy.Up)(state)
				svc.Steer.Failover = append(svc.Steer.Failover, policy.Branch{Pool: pool.Spec.Name})
			}
			state.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
		}
	})

	s.sender = &worker{receiver: &notification.Receiver{Route: &route}}
	s.elect(nil)
	s.pass(1)
	return s
}

// Replies of a receiver.
var (
	refusal = attempt{connected: true, refused: true, code: 400, err: errors.New("refused")}
	silence = attempt{connected: true, err: errors.New("timed out")}
)

var onlyCritical = notification.Route{Severities: []string{notification.Critical}}

// elect replaces the leader with one that knows only some records.
func (s *shift) elect(records []string) {
	s.sender = s.n.newWorker(s.sender.receiver)
	s.sender.pager = paging.New(paging.DefaultTiming, records)
	s.sender.deliver = func(_ context.Context, _ *notification.Receiver, list []notification.Notice, _ time.Time) attempt {
		for _, v := range list {
			if s.reply.accepted() {
				s.got = append(s.got, s.receive(v)+v.Key)
			}
		}
		return s.reply
	}
}

func (s *shift) now() time.Time { return time.Unix(0, s.state.Clock) }

func (s *shift) change(edit func(*policy.State)) {
	old := s.state
	s.state = old.Clone()
	s.state.Index++
	edit(s.state)

	s.n.ObserveState(old, s.state)
	s.n.observedAt = s.now()
}

// set gives a verdict to the pools of some regions, from the first number up to but excluding the last.
func (s *shift) set(status policy.Status, regions string, from, to int) {
	s.change(func(state *policy.State) {
		for region := range strings.FieldsSeq(regions) {
			for i := from; i < to; i++ {
				setVerdict(fmt.Sprint(region, i), status)(state)
			}
		}
	})
}

// wait lets seconds pass, and checks what is sent: +KEY opens a page, ~KEY updates it, -KEY resolves it, and !KEY is an event.
func (s *shift) wait(seconds int, want ...string) {
	s.Helper()
	if got := s.pass(seconds); !slices.Equal(got, want) {
		s.Fatalf("got %q, want %q; open: %q", got, want, s.open)
	}
}

func (s *shift) pass(seconds int) []string {
	s.got = nil
	for range seconds {
		s.change(func(state *policy.State) { state.Clock += int64(time.Second) })
		s.sender.step(s.Context(), s.now())
	}
	return s.got
}

func (s *shift) receive(v notification.Notice) (sign string) {
	switch {
	case v.Resolves:
		delete(s.open, v.Key)
		return "-"
	case !v.Firing:
		return "!"
	case s.open[v.Key] == "":
		sign = "+"
	default:
		sign = "~"
	}

	s.open[v.Key] = v.Text
	return sign
}

func (s *shift) says(key string, parts ...string) {
	s.Helper()
	for _, part := range parts {
		if !strings.Contains(s.open[key], part) {
			s.Errorf("the page %s lacks %q: %s", key, part, s.open[key])
		}
	}
}

func TestARegionIsOnePage(t *testing.T) {
	for _, route := range []notification.Route{onlyCritical, {}} {
		s := newShift(t, 12, route)
		for i := 0; i < 12; i += 2 {
			s.set(policy.Down, "us", i, i+2)
			s.wait(1)
		}
		s.wait(3, "+region/us")
		s.says("region/us", "region us is down", "Clients went to eu.", "12 services", "app11.example.com")

		s.set(policy.Up, "us", 0, 12)
		s.wait(50)
		s.set(policy.Down, "us", 0, 12)
		s.wait(20)
		s.set(policy.Up, "us", 0, 12)
		s.wait(60)
		s.wait(1, "-region/us")
	}
}

func TestEachTeamGetsItsPage(t *testing.T) {
	s := newShift(t, 12, notification.Route{Services: []dnszone.Name{dnszone.MustName("app3.example.com")}})
	s.set(policy.Down, "us", 0, 6)
	s.wait(9, "+pool/us3")
	s.says("pool/us3", "This affects app3.example.com")

	s = newShift(t, 12, notification.Route{Events: []string{"pool"}})
	s.set(policy.Down, "us", 0, 12)
	s.wait(9, "+pool/us0")

	s = newShift(t, 12, notification.Route{Services: []dnszone.Name{dnszone.MustName("app3.example.com")}})
	s.set(policy.Down, "us", 0, 12)
	s.wait(9, "+region/us")
	s.says("region/us", "This affects app3.example.com")
}

func TestWorseNewsHasItsOwnPage(t *testing.T) {
	s := newShift(t, 12, onlyCritical)
	s.set(policy.Down, "us", 0, 1)
	s.wait(20, "+pool/us0")
	s.set(policy.Down, "us", 0, 12)
	s.wait(20, "+region/us")

	s.set(policy.Down, "eu ap", 0, 2)
	s.wait(1, "+service/app0.example.com")
	s.set(policy.Down, "eu ap", 2, 3)
	s.wait(30, "~pool/us0", "~region/us", "~service/app0.example.com")
	s.says("service/app0.example.com", "3 services")

	s.set(policy.Down, "eu ap", 3, 4)
	s.wait(1, "+service/app3.example.com")

	s.set(policy.Up, "ap", 0, 4)
	s.wait(61, "+pool/eu0", "-service/app0.example.com", "-service/app3.example.com")
}

func TestRemainsOfAFailureKeepItsPage(t *testing.T) {
	s := newShift(t, 12, onlyCritical)
	s.set(policy.Down, "us", 0, 12)
	s.wait(9, "+region/us")
	s.set(policy.Up, "us", 0, 11)
	s.wait(100)

	s.elect(s.sender.pager.Records(nil))
	s.wait(100)

	s.set(policy.Down, "us", 0, 11)
	s.n.ObserveProblems(Problems{Lost: map[string]time.Duration{"ns1": 11 * time.Second}}, s.now())
	s.wait(30, "+region/us#2")

	s.n.ObserveProblems(Problems{}, s.now())
	s.set(policy.Up, "us", 0, 12)
	s.wait(61, "-region/us", "-region/us#2")
}

func TestUpgradeResolvesNoPage(t *testing.T) {
	s := newShift(t, 5, onlyCritical)
	s.set(policy.Down, "us", 0, 5)
	s.open = map[string]string{"many": "old", "pool/us0": "old", "region/us": "old"}
	s.elect([]string{"many", "pool/us0", "region/us"})
	s.wait(200, "~many", "~pool/us0", "~region/us")

	s.set(policy.Up, "us", 0, 5)
	s.wait(61, "-many", "-pool/us0", "-region/us")
}

func TestElectionNeitherDelaysNorLosesAPage(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.set(policy.Down, "us", 0, 1)
	s.wait(6)
	s.elect(s.sender.pager.Records(nil))
	s.wait(3, "+pool/us0")

	s.set(policy.Down, "eu ap", 0, 1) // it is over before anybody can send it
	s.set(policy.Up, "eu ap", 0, 1)
	s.elect(s.sender.pager.Records(nil))
	s.wait(70, "+service/app0.example.com", "-service/app0.example.com")
}

func TestStandbyPagesAfterAMinute(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	for range 4 {
		s.set(policy.Down, "eu", 0, 1)
		s.wait(10)
		s.set(policy.Up, "eu", 0, 1)
		s.wait(5)
	}
	s.wait(70)

	s.set(policy.Down, "eu", 0, 1)
	s.wait(60)
	s.wait(1, "+pool/eu0")
	s.says("pool/eu0", "It is a standby")

	s.change(drainUS) // which gives the other standby clients
	s.set(policy.Down, "eu", 1, 2)
	s.wait(9, "+region/eu")
}

func TestShortFailureIsOnlyMentioned(t *testing.T) {
	s := newShift(t, 2, notification.Route{})
	s.set(policy.Down, "us", 0, 1)
	s.wait(5)
	s.set(policy.Up, "us", 0, 1)
	s.wait(30, "!pool/us0")

	s.set(policy.Down, "us", 0, 1)
	s.wait(1, "+pool/us0")
}

func TestDrainKeepsAPageButOpensNone(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.change(drainUS)
	s.set(policy.Down, "us", 0, 2)
	s.wait(100)

	s.change(liftUS)
	s.wait(9, "+region/us")
	s.change(drainUS)
	s.elect(s.sender.pager.Records(nil))
	s.wait(100)
	s.set(policy.Up, "us", 0, 2)
	s.wait(61, "-region/us")
}

func TestOutagePageNamesTheDrainToLift(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.change(drainUS)
	s.set(policy.Down, "eu ap", 0, 1)
	s.wait(100, "+service/app0.example.com")
	s.says("service/app0.example.com", "Also, region/us works but is drained", "meridian undrain region/us")
}

func TestSharedOutagePageFollowsItsServices(t *testing.T) {
	const key = "service/app0.example.com"
	s := newShift(t, 3, onlyCritical)
	s.set(policy.Down, "us eu ap", 0, 1)
	s.wait(1, "+"+key)
	s.set(policy.Down, "us eu ap", 1, 2)
	s.wait(3)
	s.set(policy.Up, "us eu ap", 0, 2)
	s.wait(10, "~"+key)
	s.says(key, "app1.example.com")

	s.set(policy.Down, "us eu ap", 1, 2)
	s.wait(100)
	s.set(policy.Down, "us eu ap", 0, 1)
	s.wait(1, "+"+key+"#2")
	s.set(policy.Up, "us eu ap", 1, 2)
	s.wait(61, "-"+key)
}

func TestRefusedPageIsSentAgainByTheNextWorker(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.reply = refusal
	s.set(policy.Down, "us", 0, 2)
	s.wait(20)

	s.reply = attempt{}
	s.elect(s.sender.pager.Records(nil))
	s.wait(100, "+region/us")
}

func TestOldPageOfAStandbyHidesNoFailover(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.change(func(state *policy.State) {
		o, _ := state.Pools.Get("eu0")
		o.Spec.Region = "us"
		state.Pools.Set("eu0", o)
	})

	s.set(policy.Down, "eu", 0, 1)
	s.wait(200, "+pool/eu0")
	s.set(policy.Down, "us", 0, 1)
	s.wait(9, "+region/us")
}

func TestUnusedPoolIsAWarning(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.change(func(state *policy.State) { state.Services.Delete("app0.example.com") })
	s.set(policy.Down, "us", 0, 1)
	s.wait(100)

	s.change(func(state *policy.State) {
		state.Primaries.Set("us0", policy.Primary{Endpoint: "a", Lost: state.Clock})
		state.Controls.Set("c1", policy.Control{ID: "c1", Target: "pool/us1", Action: policy.Drain})
	})
	s.set(policy.Down, "us", 1, 2)
	s.wait(100)

	if got := noticesOf(s.n, "pool/us0"); len(got) != 1 || got[0].Severity != notification.Warning {
		t.Errorf("want one warning, got %+v", got)
	}
}

func TestUnreliablePoolHasOnePage(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	fail := func(calm int64) {
		s.change(func(state *policy.State) {
			f := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 48, Began: state.Clock, Calm: calm}
			state.Verdicts.Set("us0/a@m", policy.Verdict{Check: "us0/a@m", Status: policy.Up, Failures: f})
		})
	}

	fail(0)
	s.wait(100, "+pool/us0")
	s.set(policy.Down, "us", 0, 1)
	s.wait(100, "~pool/us0")
	s.says("pool/us0", "is down")

	fail(0)
	s.wait(100, "~pool/us0")
	s.says("pool/us0", "is unreliable")
	fail(s.state.Clock)
	s.wait(61, "-pool/us0")
}

func TestNodeSharesThePageOfItsRegion(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.set(policy.Down, "us", 0, 2)
	s.wait(9, "+region/us")
	s.n.ObserveProblems(Problems{Lost: map[string]time.Duration{"ns1": 11 * time.Second}}, s.now())
	s.wait(9, "~region/us")
	s.says("region/us", "ns1 has not responded")

	s.set(policy.Up, "us", 0, 2)
	s.wait(61, "+member/ns1", "-region/us")
	s.change(func(state *policy.State) { state.Members.Delete("1") })
	s.wait(100, "-member/ns1")
}

func TestLostMemberSurvivesARestart(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.n.ObserveProblems(Problems{Lost: map[string]time.Duration{"ns1": 11 * time.Second}}, s.now())

	restarted := New(s.n.cfg)
	if err := restarted.Restore(s.n.Save(), s.now()); err != nil {
		t.Fatal(err)
	}

	restarted.ObserveProblems(Problems{Unheard: []string{"ns1"}}, s.now().Add(time.Hour))
	if len(restarted.OpenProblems()) != 1 {
		t.Fatal("a member that has not been heard is no longer lost")
	}

	restarted.ObserveProblems(Problems{}, s.now().Add(time.Hour))
	if got := noticesOf(restarted, "member/ns1"); len(got) != 2 || got[1].What != "back" {
		t.Errorf("want its recovery, got %+v", got)
	}
}

func TestAlertKeepsItsCause(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.set(policy.Down, "us", 0, 1)
	s.set(policy.Down, "us", 1, 2)

	restarted, upgraded := New(s.n.cfg), New(s.n.cfg)
	if err := restarted.Restore(s.n.Save(), s.now()); err != nil {
		t.Fatal(err)
	}
	restarted.ObserveState(policy.NewState(), s.state)
	upgraded.ObserveState(policy.NewState(), s.state)

	first := []string{"pool/us0", "region/us", "region/us"}
	for n, want := range map[*Notifier][]string{s.n: first, restarted: first, upgraded: {"", "", ""}} {
		var got []string
		for _, v := range n.currentAlerts(s.sender.receiver, nil) {
			got = append(got, v.Cause)
		}
		if !slices.Equal(got, want) {
			t.Errorf("the causes are %q, want %q", got, want)
		}
	}
}

func TestStepDownPagesOnlyIfItLasts(t *testing.T) {
	s := newShift(t, 2, onlyCritical)
	s.change(func(state *policy.State) {
		state.Primaries.Set("ap0", policy.Primary{Endpoint: "a", Lost: state.Clock})
	})
	s.wait(29)
	s.wait(1, "+primary/ap0")

	s.set(policy.Down, "ap", 1, 2)
	s.change(func(state *policy.State) {
		state.Primaries.Set("ap1", policy.Primary{Endpoint: "a", Lost: state.Clock})
	})
	s.wait(1, "+primary/ap1")
}

func TestNewServerMayBoot(t *testing.T) {
	s := newShift(t, 2, notification.Route{})
	judge := func(pool string, status policy.Status) {
		s.change(func(state *policy.State) {
			o, _ := state.Pools.Get(pool)
			o.Spec.Endpoints = []policy.Endpoint{o.Spec.Endpoints[0], {Name: "b", Hostname: dnszone.MustName("b.example.net")}}
			state.Pools.Set(pool, o)
			state.Verdicts.Set(pool+"/b@m", policy.Verdict{Check: pool + "/b@m", Status: status, Since: state.Clock})
		})
	}

	judge("us0", policy.Down)
	judge("us1", policy.Down)
	s.wait(100)

	judge("us0", policy.Up)
	judge("us0", policy.Down)
	s.wait(100, "+endpoint/us0/b")
	s.wait(110, "+endpoint/us1/b")
}

func TestManyCausesShareAPage(t *testing.T) {
	s := newShift(t, 30, onlyCritical)
	dispute := func(alarmed bool) {
		s.change(func(state *policy.State) {
			for i := range 30 {
				state.Primaries.Set(fmt.Sprint("ap", i), policy.Primary{Endpoint: "a", Alarmed: alarmed, Rivals: []string{"b"}})
			}
		})
	}

	dispute(true)
	if got := s.pass(1); len(got) != 21 || !slices.Contains(got, "+many") {
		t.Errorf("want 20 pages and one for the rest, got %q", got)
	}

	s.elect(s.sender.pager.Records(nil))
	s.wait(100)
	dispute(false)
	if s.pass(61); len(s.open) > 0 {
		t.Errorf("these stay open: %q", s.open)
	}
}

func TestRelapseAfterAnElectionHidesNoWorseNews(t *testing.T) {
	for _, c := range []struct {
		regions, first, second string
		delay                  int // of the second page, in seconds
	}{
		{"us", "+pool/us0", "+region/us", 9},
		{"us eu ap", "+service/app0.example.com", "+service/app1.example.com", 1},
	} {
		for _, calm := range []int{0, 2, 30} {
			s := newShift(t, 12, onlyCritical)
			s.set(policy.Down, c.regions, 0, 1)
			s.wait(20, c.first)
			s.set(policy.Up, c.regions, 0, 1)
			s.wait(10)

			s.elect(s.sender.pager.Records(nil))
			s.wait(calm)
			s.set(policy.Down, c.regions, 0, 12)
			s.wait(c.delay, c.second)
		}
	}
}

func TestPoolOfAnOutageBackdatesNoFailure(t *testing.T) {
	s := newShift(t, 7, onlyCritical)
	s.set(policy.Down, "us", 0, 4) // so many pools of a region are one cause
	s.wait(20, "+pool/us0")
	s.set(policy.Down, "us eu ap", 5, 6)
	s.wait(200, "+service/app5.example.com")

	s.set(policy.Down, "us", 4, 5)
	s.wait(8)
	s.wait(1, "+pool/us4")
	s.wait(100)
}

func TestWarningDoesNotRepeatTheOutageOfAService(t *testing.T) {
	s := newShift(t, 6, notification.Route{})
	s.change(func(state *policy.State) { state.Services.Delete(app(4)) })
	s.set(policy.Down, "us eu ap", 0, 4)
	s.wait(20, "+service/app0.example.com")

	s.set(policy.Down, "us", 4, 5)
	s.wait(100, "+pool/us4")
}

func TestWarningDoesNotTakeOverACriticalPage(t *testing.T) {
	for _, overlap := range []int{0, 10} { // in seconds; the warnings join the page after 8
		s := newShift(t, 9, notification.Route{})
		for i := 4; i < 8; i++ {
			s.change(func(state *policy.State) { state.Services.Delete(app(i)) })
		}
		s.set(policy.Down, "us", 0, 4)
		s.wait(20, "+pool/us0")

		s.reply = refusal
		s.set(policy.Down, "us", 4, 8)
		s.wait(overlap)

		s.reply = attempt{}
		s.set(policy.Up, "us", 0, 4)
		s.wait(61, "+pool/us4", "-pool/us0")
	}
}

func TestUpdateSetsRecoveredServicesApart(t *testing.T) {
	s := newShift(t, 9, onlyCritical)
	s.set(policy.Down, "us", 0, 4)
	s.wait(20, "+pool/us0")

	s.set(policy.Up, "us", 0, 1)
	s.set(policy.Down, "us", 4, 5)
	s.wait(20, "~pool/us0")
	s.says("pool/us0", "This affects 4 services: app1", "Earlier, it also affected app0.example.com")
}

func TestNodeSharesThePageOfItsRegionDuringAnOutage(t *testing.T) {
	s := newShift(t, 1, onlyCritical)
	s.set(policy.Down, "us eu ap", 0, 1)
	s.wait(5, "+service/app0.example.com")
	s.poll(Problems{Lost: map[string]time.Duration{"ns1": 11 * time.Second}})
	s.wait(100, "+region/us")
}

func TestSharedServerIsOnePage(t *testing.T) {
	s := newShift(t, 3, notification.Route{Events: []string{"endpoint"}})
	s.set(policy.Down, "us", 0, 2)
	s.wait(9, "+endpoint/us0/a")

	text := s.open["endpoint/us0/a"]
	if !strings.HasPrefix(text, "server a (us.example.net) in 2 of its 3 pools is down") || strings.Contains(text, "Also failing") {
		t.Errorf("got the page %q, want the server named once", text)
	}
}

func TestRegionPageCountsAServerOnce(t *testing.T) {
	s := newShift(t, 3, onlyCritical)
	s.set(policy.Down, "us", 0, 3)
	s.wait(9, "+region/us")
	s.says("region/us", "server a (us.example.net), its only one, is down")
}

package notify

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// noticesOf returns all notices that a notifier has derived for a key.
func noticesOf(n *Notifier, key string) []notification.Notice {
	list, _, _ := n.noticesSince(0)
	return slices.DeleteFunc(list, func(v notification.Notice) bool { return v.Key != key })
}

func webhookTo(p *fakeReceiver) notification.Receiver {
	return notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: p.URL}}
}

func TestAlarmsMustLast(t *testing.T) {
	w := newTestCluster(t, 1, webhookTo(newFakeReceiver(t)))
	n, successor := w.addNotifier(), w.addNotifier()
	full := Problems{Alarms: []policy.Alarm{
		{Code: "disk", Severity: policy.SeverityCritical, Text: "ns1: full", Members: []string{"ns1"}},
		{Code: "disk", Severity: policy.SeverityCritical, Text: "ns2: read-only", Members: []string{"ns2"}},
	}}
	silent := Problems{Silent: []string{"ns2"}}

	for _, step := range []struct {
		second  int64
		found   Problems
		notices int
	}{
		{1, full, 0}, {20, Problems{}, 0}, {25, full, 0}, {54, full, 0}, {55, full, 1},
		{60, Problems{}, 1}, {80, full, 1}, {90, silent, 1}, {200, silent, 1},
	} {
		if due := n.ProblemDue(time.Unix(step.second, 0)); due != (step.second == 55) {
			t.Errorf("at %d s, a notice is due: %v", step.second, due)
		}

		n.ObserveProblems(step.found, time.Unix(step.second, 0))
		if got := noticesOf(n, "alarm/disk"); len(got) != step.notices {
			t.Fatalf("at %d s, want %d notices, got %+v", step.second, step.notices, got)
		}
	}

	successor.AdoptProblems(n.OpenProblems(), time.Unix(200, 0))
	successor.ObserveProblems(Problems{}, time.Unix(210, 0))
	successor.ObserveProblems(Problems{}, time.Unix(240, 0))
	if got := noticesOf(successor, "alarm/disk"); len(got) != 2 || got[0].ID != noticesOf(n, "alarm/disk")[0].ID || !got[1].Resolves {
		t.Errorf("want the next leader to resolve the same alert, got %+v", got)
	}
}

func TestSilentSidecarStaysOpenUntilItIsHeard(t *testing.T) {
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
	const endpoint = "endpoint/web/a"
	silent := Problems{Findings: []assess.Finding{{Code: assess.SidecarSilent, Target: endpoint}}}
	restarted := Problems{Unreported: []string{endpoint}}

	for _, step := range []struct {
		second  int64
		found   Problems
		notices int
	}{
		{1, silent, 0}, {20, silent, 1}, {30, restarted, 1}, {49, restarted, 1}, {50, silent, 1}, {60, Problems{}, 1}, {80, Problems{}, 2},
	} {
		n.ObserveProblems(step.found, time.Unix(step.second, 0))
		if got := noticesOf(n, "sidecar/"+endpoint); len(got) != step.notices {
			t.Fatalf("at %d s, want %d notices, got %+v", step.second, step.notices, got)
		}
	}
}

func TestSilentNameserverPagesSoon(t *testing.T) {
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
	silent := policy.Alarm{Code: "dns-silent", Severity: policy.SeverityCritical, Text: "ns2 is silent", Members: []string{"ns2"}}

	for _, step := range []struct{ second, notices int }{{1, 0}, {6, 0}, {11, 1}} {
		n.ObserveProblems(Problems{Alarms: []policy.Alarm{silent}}, time.Unix(int64(step.second), 0))
		if got := noticesOf(n, "alarm/dns-silent"); len(got) != step.notices {
			t.Errorf("at %d s, want %d notices, got %+v", step.second, step.notices, got)
		}
	}
}

func TestLostChangesPageAtOnce(t *testing.T) {
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
	lost := policy.Alarm{Code: "changes-lost", Severity: policy.SeverityCritical, Text: "ns1: a drain", Members: []string{"ns1"}}

	n.ObserveProblems(Problems{Alarms: []policy.Alarm{lost}}, time.Unix(1, 0))
	n.ObserveProblems(Problems{}, time.Unix(2, 0)) // as while the node restarts
	if got := noticesOf(n, "alarm/changes-lost"); len(got) != 1 {
		t.Errorf("got %+v, want one notice that stays open", got)
	}
}

func TestLowMemoryAndBrokenConfigWarn(t *testing.T) {
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
	now := time.Unix(1000, 0)
	p := Problems{Alarms: []policy.Alarm{alarm.MemoryLow.New("nearly full"), alarm.ConfigBroken.New("ns1: bad value", "ns1")}}

	n.ObserveProblems(p, now)
	n.ObserveProblems(p, now.Add(holdFor))
	for _, a := range p.Alarms {
		if got := noticesOf(n, "alarm/"+a.Code); len(got) != 1 || got[0].Severity != notification.Warning {
			t.Errorf("want one warning of %s, got %+v", a.Code, got)
		}
	}
}

func TestSharedCertificateWarnsOnce(t *testing.T) {
	n := newTestCluster(t, 2, webhookTo(newFakeReceiver(t))).addNotifier()
	now := time.Unix(1000, 0)
	p := Problems{Certificates: assess.Expiring([]policy.SeenCertificate{
		{Check: "us0/e0@web", Endpoint: "endpoint/us0/e0", SeenBy: "agent", Expires: now.AddDate(0, 0, 6)},
		{Check: "us0/e1@web", Endpoint: "endpoint/us0/e1", Expires: now.AddDate(0, 0, 6)},
		{Endpoint: "endpoint/eu/a", Expires: now.AddDate(0, 0, 8)},
	}, now)}

	n.ObserveProblems(p, now)
	n.ObserveProblems(p, now.Add(holdFor))
	if got := n.OpenProblems(); len(got) != 1 || got[0].Severity != notification.Warning || !slices.Equal(got[0].Regions, []string{"us"}) {
		t.Errorf("want one warning for us, got %+v", got)
	}

	n.ObserveProblems(Problems{Silent: []string{"agent"}}, now.Add(time.Hour))
	n.ObserveProblems(Problems{Silent: []string{"agent"}}, now.Add(2*time.Hour))
	if len(n.OpenProblems()) != 1 {
		t.Error("the warning was resolved while the agent that saw the certificate was silent")
	}
}

func TestOnlyADeadAddressWarns(t *testing.T) {
	n := newTestCluster(t, 2, webhookTo(newFakeReceiver(t))).addNotifier()
	now := time.Unix(1000, 0)
	p := Problems{Findings: []assess.Finding{
		{Code: assess.AddressDown, Target: "endpoint/us0/e0"},
		{Code: assess.AddressUnverified, Target: "endpoint/us0/e1"},
	}}

	n.ObserveProblems(p, now)
	n.ObserveProblems(p, now.Add(holdFor))
	if got := n.OpenProblems(); len(got) != 1 || got[0].Severity != notification.Warning || got[0].Key != "addresses/endpoint/us0/e0" {
		t.Errorf("want one warning about the dead address, got %+v", got)
	}
}

func TestLeaderlessNodeSpeaks(t *testing.T) {
	hook, manager := newFakeReceiver(t, 503), newFakeReceiver(t)
	w := newTestCluster(t, 1, webhookTo(hook), notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: manager.URL}})
	n := w.addNotifier()
	w.setVerdicts(policy.Down, "eu/a@web")

	voice, now := n.NewLeaderless(nil), time.Now()
	for minute := range time.Duration(3) {
		voice.Lost(t.Context(), View{Down: []string{www}, Overloaded: []string{"region/us"}}, now.Add(minute*time.Minute))
	}
	if got := hook.received(); len(got) != 2 || !strings.Contains(got[1], "down in its view: "+www+". Overloaded at the last load report: region/us") {
		t.Errorf("want one failed attempt and one notice with the service, got %q", got)
	}
	if got := strings.Count(allBodies(manager), `"object":"region/eu"`); got != 3 {
		t.Errorf("the open alert was repeated %d times, want 3", got)
	}

	restarted := n.NewLeaderless(voice.Open())
	restarted.Found(t.Context(), now.Add(time.Hour))
	restarted.Found(t.Context(), now.Add(2*time.Hour))
	if strings.Count(allBodies(hook), `"resolves":true`) != 1 || len(restarted.Open()) != 0 {
		t.Errorf("want one recovery, got %s", allBodies(hook))
	}
}

func TestAnotherNodeReachesTheReceiver(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 1, webhookTo(p))
	n, other := w.addNotifier(), w.addNotifier()
	n.cfg.Check = func(netip.AddrPort) error { return errors.New("no route") }
	n.cfg.Relay = other.Relay

	w.lead(n)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "it is delivered", func() bool { return !n.Status().Receivers[0].LastSuccess.IsZero() })
	if !strings.Contains(allBodies(p), "region eu is down") || p.heads[0].Get("X-Meridian-Id") != n.Status().Deliveries[0].ID {
		t.Errorf("want the leader's message and ID, got %v %s", p.heads, allBodies(p))
	}
}

// addAPIService adds a second service with the pools of the first.
func addAPIService(s *policy.State) {
	o, _ := s.Services.Get(www)
	o.Spec.Name = dnszone.MustName("api.example.com")
	s.Services.Set(o.Spec.ID(), o)
	s.ConfigRevision++
}

func TestAlertKeepsItsLabels(t *testing.T) {
	s := newScenario(t)
	s.n.cfg.State = func() *policy.State { return s.state }
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")
	s.step(addAPIService)

	open := s.n.currentAlerts(&notification.Receiver{}, nil)
	s.step(setVerdict("us", policy.Up), "pool/us up", "region/us up")

	want := []string{
		"endpoint/us/a " + www, "pool/us api.example.com", "pool/us " + www, "region/us api.example.com", "region/us " + www,
	}
	for _, alerts := range [][]notification.Notice{open, s.n.currentAlerts(&notification.Receiver{}, nil)} {
		var got []string
		for _, v := range alerts {
			got = append(got, v.Key+" "+strings.Join(v.Services, ","))
		}

		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("got the alerts %q, want %q", got, want)
		}
	}
}

func TestAlertsSurviveARestart(t *testing.T) {
	s := newScenario(t)
	s.n.cfg.State = func() *policy.State { return s.state }
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")
	s.step(addAPIService)

	stuck := Problems{Alarms: []policy.Alarm{{Code: "stuck", Severity: policy.SeverityCritical}}}
	s.n.ObserveProblems(stuck, time.Unix(1, 0))
	s.n.ObserveProblems(stuck, time.Unix(40, 0))

	n, saved := New(s.n.cfg), s.n.Save()
	if err := n.Restore(saved, time.Unix(50, 0)); err != nil {
		t.Fatal(err)
	}
	n.ObserveState(policy.NewState(), s.state)
	n.ObserveProblems(Problems{}, time.Unix(50, 0))
	n.ObserveProblems(Problems{}, time.Unix(90, 0))

	if got := noticesOf(n, "alarm/stuck"); len(got) != 2 || !got[1].Resolves {
		t.Errorf("want the alarm and its recovery, got %+v", got)
	}
	if got := n.alertsOf(&notification.Receiver{}, notification.Notice{Key: "pool/us"})[0].Services; !slices.Equal(got, []string{www}) {
		t.Errorf("the pool's alert has the services %q, want those with which it opened", got)
	}

	s.step(setVerdict("us", policy.Up), "pool/us up", "region/us up")
	late := New(s.n.cfg)
	_ = late.Restore(saved, time.Unix(100, 0)) // as above
	late.ObserveState(policy.NewState(), s.state)
	if first, ok := late.opened["pool/us"]; ok {
		t.Errorf("an alert that ended meanwhile keeps its labels: %+v", first)
	}
}

// One pool stays down throughout, so its verdict is older than everything that happens to the service.
func TestRecoveriesFollowTheirOutages(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")
	for range 2 {
		s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down", "service/"+www+" down")
		s.step(setVerdict("eu", policy.Up), "pool/eu up", "region/eu up", "service/"+www+" up")
	}

	list := noticesOf(s.n, "service/"+www)
	for i := 1; i < len(list); i++ {
		if !list[i].At.After(list[i-1].At) {
			t.Errorf("notice %d is dated %v, which is not after %v", i, list[i].At, list[i-1].At)
		}
	}
}

// The leader announces a member while it has yet to look at a recovery, and then dies.
func TestProgressDoesNotSkipARecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hook := &notification.WebhookReceiver{URL: "http://127.0.0.1/"}
		w := newTestCluster(t, 1, notification.Receiver{Name: "ops", Webhook: hook, Route: &notification.Route{Events: []string{"drill"}}})
		n, successor := w.addNotifier(), w.addNotifier()
		w.setVerdicts(policy.Down, "eu/a@web")
		w.notifiers = []*Notifier{successor}
		stop := w.lead(n)

		w.setVerdicts(policy.Up, "eu/a@web")
		n.LeaderChanged("ns2", 2)
		time.Sleep(2 * progressInterval)
		stop()

		progress, _ := w.State().Notified.Get("ops")
		left := successor.newWorker(&notification.Receiver{Name: "ops"}).read()
		if !slices.ContainsFunc(left, func(v notification.Notice) bool { return v.Resolves }) {
			t.Errorf("the next leader starts after index %d, and skips the recovery", progress)
		}
	})
}

func TestReceiversReasonIsQuotedOnlyIfPlain(t *testing.T) {
	for body, want := range map[string]string{
		"channel_not_found\n":               ": channel_not_found",
		`{"message":"Invalid routing key"}`: ": Invalid routing key",
		"Cannot POST /T000/s3cret":          "",
		`{"message":7}`:                     "",
	} {
		if got := reasonIn([]byte(body)); got != want {
			t.Errorf("%q gives %q, want %q", body, got, want)
		}
	}
}

func TestExpiredZonePagesAndResolvesNothing(t *testing.T) {
	s := newScenario(t)
	s.step(setVerdict("us", policy.Down), "pool/us down", "region/us down")
	s.step(setVerdict("eu", policy.Down), "pool/eu down", "region/eu down", "service/"+www+" down")

	zone, _, err := zonefile.Parse(strings.NewReader(webtest.Zone), dnszone.MustName("example.com"), "", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	s.step(func(s *policy.State) {
		s.Zones.Set(zone.Name.Key(), zone)
		s.Fetched.Set(zone.Name.Key(), policy.SecondaryZoneState{Expired: true})
	}, "zone-expired down")

	s.step(addAPIService, "service/api.example.com down", "zone-expired down")
}

func TestPoolsThatFailAlikePageOnceEach(t *testing.T) {
	s := newScenario(t)
	set := func(status policy.Status, flaky bool) func(*policy.State) {
		return func(s *policy.State) {
			m, _ := s.Monitors.Get("m")
			m.Spec.MaxFailureRate = new(units.Percent(20))
			s.Monitors.Set("m", m)
			s.Feature = feature.Latest

			for _, check := range []string{"us/a@m", "eu/a@m"} {
				f := &policy.FailureVerdict{State: policy.StateUnreliable, Pool: true, Rate: 50, Began: 1, Flaky: flaky}
				s.Verdicts.Set(check, policy.Verdict{Check: check, Status: status, Since: s.Clock, Failures: f})
			}
		}
	}

	s.step(set(policy.Up, false), "pool/eu down", "pool/us down")
	s.step(set(policy.Down, true))
	s.step(set(policy.Down, false))
	s.step(set(policy.Up, false))
}

func TestTiePagesWithItsRemedy(t *testing.T) {
	text := newScenario(t).step(func(s *policy.State) {
		m, _ := s.Monitors.Get("m")
		m.Spec.Exclusive = true
		s.Monitors.Set("m", m)
		s.Verdicts.Set("us/a@m", policy.Verdict{Status: policy.Down, Waits: policy.WaitsForRival, Rivals: []string{"endpoint/us/b"}})
	}, "pool/us down", "region/us down")

	if strings.Count(text, assess.TieRemedy) != 2 {
		t.Errorf("want the remedy for the endpoint and the pool, got %q", text)
	}
}

func TestFailingRequestsPageOncePerPool(t *testing.T) {
	n := newTestCluster(t, 2, webhookTo(newFakeReceiver(t))).addNotifier()
	both := []assess.Finding{{Code: assess.FailingRequests, Target: "endpoint/us0/e0"}, {Code: assess.FailingRequests, Target: "endpoint/us0/e1"}}
	silent := Problems{Silent: []string{"endpoint/us0/e1"}}

	for i, step := range []struct {
		found   Problems
		notices int
	}{
		{Problems{Findings: both}, 0}, {Problems{Findings: both}, 1}, {Problems{Findings: both[1:]}, 1},
		{silent, 1}, {silent, 1}, {Problems{}, 1}, {Problems{}, 2},
	} {
		n.ObserveProblems(step.found, time.Unix(1, 0).Add(time.Duration(i)*holdFor))
		if got := noticesOf(n, "requests/pool/us0"); len(got) != step.notices {
			t.Fatalf("step %d: want %d notices, got %+v", i, step.notices, got)
		}
	}
}

func TestBypassIsAWarningAboutAService(t *testing.T) {
	n := newTestCluster(t, 1, webhookTo(newFakeReceiver(t))).addNotifier()
	bypassed := Problems{Findings: []assess.Finding{{Code: assess.Bypassed, Target: "zone/example.com", Text: "it leads elsewhere"}}}
	for i, p := range []Problems{bypassed, bypassed, {}, {}} {
		n.ObserveProblems(p, time.Unix(int64(10*i+1), 0))
	}

	got := noticesOf(n, "bypass/zone/example.com")
	if len(got) != 2 || got[0].Event != "service" || got[0].Severity != notification.Warning || !got[1].Resolves {
		t.Errorf("got %+v, want a warning about a service, and its resolution", got)
	}
}

func TestLostEdgesAreOneWarning(t *testing.T) {
	const edgesLost = "edges-lost"
	n, _ := notifierWithEdges(t, 4)
	lost := func(edges ...string) Problems {
		return Problems{Alarms: []policy.Alarm{{Code: edgesLost, Severity: policy.SeverityWarning, Text: strings.Join(edges, ", "), Members: edges}}}
	}

	for _, step := range []struct {
		second  int64
		found   Problems
		notices int
	}{
		{1, lost("e1", "e2"), 0}, {31, lost("e1", "e2"), 1},
		{40, lost("e1", "e2", "e3"), 1}, {50, lost("e1", "e2"), 1}, // a restart
		{60, lost("e1", "e2", "e4"), 1}, {90, lost("e1", "e2", "e4"), 2},
	} {
		n.ObserveProblems(step.found, time.Unix(step.second, 0))
		got := noticesOf(n, "alarm/"+edgesLost)
		if len(got) != step.notices || slices.ContainsFunc(got, func(v notification.Notice) bool { return v.Severity != notification.Warning }) {
			t.Fatalf("at %d s, want %d warnings, got %+v", step.second, step.notices, got)
		}
	}
}

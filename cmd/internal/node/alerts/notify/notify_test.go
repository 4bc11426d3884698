package notify

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestMain(m *testing.M) {
	batchWindow = 20 * time.Millisecond
	initialBackoff = 10 * time.Millisecond
	maxBackoff = 20 * time.Millisecond
	resendEvery = 200 * time.Millisecond
	pageTiming = paging.Timing{Together: time.Minute}
	os.Exit(m.Run())
}

// fakeReceiver records requests, and responds with a given series of status codes.
type fakeReceiver struct {
	*httptest.Server
	mu          sync.Mutex
	bodies      []string
	heads       []http.Header
	paths       []string
	statusCodes []int // for the next requests; 202 afterwards
}

func newFakeReceiver(t *testing.T, answer ...int) *fakeReceiver {
	p := &fakeReceiver{statusCodes: answer}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.bodies = append(p.bodies, string(b))
		p.heads = append(p.heads, r.Header.Clone())
		p.paths = append(p.paths, r.URL.Path)
		code := http.StatusAccepted
		if len(p.statusCodes) > 0 {
			code, p.statusCodes = p.statusCodes[0], p.statusCodes[1:]
		}
		w.WriteHeader(code)
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *fakeReceiver) received() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]string(nil), p.bodies...)
}

// testCluster is an in-memory state that passes each change to its notifiers.
type testCluster struct {
	t         *testing.T
	applyMu   sync.Mutex // passes states to the notifiers in order
	mu        sync.Mutex
	state     *policy.State
	moved     chan struct{}
	notifiers []*Notifier
	secrets   map[string]string
}

func newTestCluster(t *testing.T, endpoints int, receivers ...notification.Receiver) *testCluster {
	w := &testCluster{t: t, state: policy.NewState(), moved: make(chan struct{}), secrets: map[string]string{}}
	hash := sha256.Sum256([]byte("t"))
	w.apply(change.InitCluster{Cluster: policy.Cluster{ID: "test"}, Member: policy.Member{ID: "1", Node: "ns1", Cluster: "192.0.2.1:7300", Feature: feature.Latest, Voter: true}, Token: policy.Token{ID: "t", Hash: hash[:], Role: "admin"}})
	w.apply(change.RaiseFeature{Level: feature.Latest})
	for _, name := range []string{"key", "url", "hook"} {
		w.apply(change.PutSecret{Name: name, Sealed: []byte{1}})
	}

	zone, _, err := zonefile.Parse(strings.NewReader(webtest.Zone), dnszone.MustName("example.com"), "", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	w.apply(change.PutZone{Zone: zone})

	c := policy.Config{Regions: []policy.Region{{Name: "us"}, {Name: "eu"}}, Monitors: []monitor.Monitor{{Name: "web", TCP: &monitor.TCPCheck{Port: 80}}}}
	for i := range endpoints {
		pool, region := fmt.Sprintf("us%d", i/200), "us"
		if i%200 == 0 {
			c.Pools = append(c.Pools, policy.Pool{Name: pool, Region: region, Monitor: "web"})
		}
		p := &c.Pools[len(c.Pools)-1]
		p.Endpoints = append(p.Endpoints, policy.Endpoint{Name: fmt.Sprintf("e%d", i), Address: netip.AddrFrom4([4]byte{198, 51, byte(i >> 8), byte(i)})})
	}

	c.Pools = append(c.Pools, policy.Pool{Name: "eu", Region: "eu", Monitor: "web", Endpoints: []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("203.0.113.1")}}})
	svc := policy.Service{Name: dnszone.MustName(www)}
	for _, p := range c.Pools {
		svc.Steer.Failover = append(svc.Steer.Failover, policy.Branch{Pool: p.Name})
	}

	c.Services, c.Notifications = []policy.Service{svc}, receivers
	w.apply(change.PutConfig{Config: c})
	return w
}

func (w *testCluster) State() *policy.State {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.state
}

func (w *testCluster) changed() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.moved
}

// apply commits a change and passes the new state to the notifiers.
func (w *testCluster) apply(b change.Body) {
	w.t.Helper()

	w.applyMu.Lock()
	defer w.applyMu.Unlock()

	w.mu.Lock()
	old := w.state
	next, out, err := change.Apply(old, old.Index+1, change.Change{Actor: "t", Reason: "why", Clock: int64(old.Index+1) * int64(time.Second), Body: b})
	if err != nil || (out.Refused != nil && out.Refused.Kind != apierr.Unsafe) {
		w.mu.Unlock()
		w.t.Fatalf("applying %s: error %v, refusal %v; want at most a refusal as unsafe", change.KindOf(b), err, out.Refused)
	}

	w.state = next
	close(w.moved)
	w.moved = make(chan struct{})
	list := w.notifiers
	w.mu.Unlock()

	for _, n := range list {
		n.ObserveState(old, next)
	}
}

// setVerdicts gives checks a verdict.
func (w *testCluster) setVerdicts(status policy.Status, checks ...string) {
	var edges []policy.VerdictChange
	for _, c := range checks {
		old, _ := w.State().Verdicts.Get(c)
		edges = append(edges, policy.VerdictChange{Host: old.NewHost, Check: c, Status: status, Since: w.State().Clock + 1, Ramp: 100,
			Ballots: []policy.Ballot{{Vantage: "ns1", Status: status, Error: "connection refused"}}})
	}
	w.apply(change.RecordVerdicts{Edges: edges})
}

// addNotifier returns a new Notifier that follows the cluster's state.
func (w *testCluster) addNotifier() *Notifier {
	n := New(Config{Node: "ns1", State: w.State, Log: slog.New(slog.DiscardHandler), Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
		Secret: func(name string) (string, error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if v, ok := w.secrets[name]; ok {
				return v, nil
			}
			return "", errors.New("no such secret")
		},
		Check: func(netip.AddrPort) error { return nil },
		Incidents: func(_ context.Context, receiver string, keys []string) error {
			w.apply(change.PutIncidents{Receiver: receiver, Keys: keys})
			return nil
		},
		Failing: func(_ context.Context, receiver, why string) error {
			w.apply(change.PutReceiverFailure{Receiver: receiver, Error: why})
			return nil
		},
		Note: func(_ context.Context, upto map[string]uint64) error {
			w.apply(change.PutNotified{Upto: upto})
			return nil
		}})

	w.mu.Lock()
	w.notifiers = append(w.notifiers, n)
	w.mu.Unlock()

	w.apply(change.ExpireControls{}) // give it a first state
	return n
}

// lead makes a notifier deliver until stop is called, and waits until it has registered all receivers.
func (w *testCluster) lead(n *Notifier) (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan struct{})
	go func() {
		n.RunDelivery(ctx, w.changed)
		close(done)
	}()
	stop = sync.OnceFunc(func() {
		cancel()
		<-done
	})
	w.t.Cleanup(stop)

	eventually(w.t, "it delivers", func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		return len(n.delivered) == w.State().Receivers.Len()
	})
	return stop
}

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	const limit = 20 * time.Second

	for end := time.Now().Add(limit); !ok(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%s: not within %v", what, limit)
		}
	}
}

func allBodies(p *fakeReceiver) string { return strings.Join(p.received(), "\n") }

func TestAWebhookIsSignedAndRetried(t *testing.T) {
	p := newFakeReceiver(t, 503, 429)
	w := newTestCluster(t, 2, notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: p.URL + "/x", Secret: &secrets.Ref{Secret: "hook"}}, Route: &notification.Route{Events: []string{"pool"}}})
	w.secrets["hook"] = "s3cret"
	n := w.addNotifier()
	w.setVerdicts(policy.Up, "us0/e0@web", "us0/e1@web", "eu/a@web")
	w.lead(n)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "three attempts", func() bool {
		return len(p.received()) >= 3 && len(n.Status().Deliveries) == 1 && n.Status().Deliveries[0].Status == notification.Delivered
	})

	var body webhookBody
	if err := json.Unmarshal([]byte(p.received()[2]), &body); err != nil {
		t.Fatal(err)
	}
	if len(body.Notices) != 1 || body.Notices[0].Key != "pool/eu" || body.Notices[0].What != "down" || body.Notices[0].Severity != notification.Critical || body.Cluster != "test" {
		t.Errorf("the webhook got %+v, want one critical notice from cluster test that pool/eu is down", body)
	}
	if a, b := p.received()[0], p.received()[2]; a != b {
		t.Errorf("a retry is another message:\n%s\n%s", a, b)
	}

	var at int64
	sig := p.heads[2].Get("X-Meridian-Signature")
	if _, err := fmt.Sscanf(sig, "t=%d,", &at); err != nil || sig != Sign("s3cret", time.Unix(at, 0), []byte(p.received()[2])) || sig == Sign("other", time.Unix(at, 0), []byte(p.received()[2])) {
		t.Errorf("the signature is %q", sig)
	}

	d := n.Status().Deliveries[0]
	if d.Attempts != 3 || d.Code != 202 || d.ID != body.ID || p.heads[2].Get("X-Meridian-Id") != body.ID {
		t.Errorf("got the delivery %+v with the ID header %q, want 3 attempts, code 202 and the ID %q in both",
			d, p.heads[2].Get("X-Meridian-Id"), body.ID)
	}
}

// A mass failure causes one message, not one per endpoint.
func TestAMassFailureIsOneMessage(t *testing.T) {
	hook, duty := newFakeReceiver(t), newFakeReceiver(t)
	w := newTestCluster(t, 2000, notification.Receiver{Name: "hook", Webhook: &notification.WebhookReceiver{URL: hook.URL}},
		notification.Receiver{Name: "duty", PagerDuty: &notification.PagerDutyReceiver{RoutingKey: secrets.Ref{Secret: "key"}, URL: duty.URL}})
	w.secrets["key"] = "k3y"
	n := w.addNotifier()
	w.lead(n)

	var all []string
	for i := range 2000 {
		all = append(all, fmt.Sprintf("us%d/e%d@web", i/200, i))
	}

	w.setVerdicts(policy.Down, all...)
	eventually(t, "both are notified", func() bool {
		return strings.Contains(allBodies(hook), "endpoint/us") && strings.Contains(allBodies(duty), "/region/us")
	})

	var body webhookBody
	if err := json.Unmarshal([]byte(hook.received()[len(hook.received())-1]), &body); err != nil || len(body.Notices) != maxWebhookNotices || body.More != 2011-maxWebhookNotices {
		t.Errorf("%v: %d notices and %d more", err, len(body.Notices), body.More)
	}
	if k := body.Notices[0].Key; k != "region/us" { // the most important event
		t.Errorf("the first is %s", k)
	}
	if got := len(duty.received()); got != 1 {
		t.Errorf("%d incidents", got)
	}

	w.setVerdicts(policy.Up, all...)
	eventually(t, "all incidents end", func() bool { return strings.Count(allBodies(duty), `"resolve"`) == 1 })
}

func TestPagerDutyTriggersAndResolves(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "duty", PagerDuty: &notification.PagerDutyReceiver{RoutingKey: secrets.Ref{Secret: "key"}, URL: p.URL}, Route: &notification.Route{Events: []string{"region"}}})
	w.secrets["key"] = "k3y"
	n := w.addNotifier()
	w.lead(n)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "a trigger", func() bool { return strings.Contains(allBodies(p), "is down (connection refused)") })
	w.setVerdicts(policy.Up, "eu/a@web")
	eventually(t, "a resolve", func() bool { return len(p.received()) == 2 })

	for i, want := range []string{"trigger", "resolve"} {
		var e struct {
			RoutingKey  string `json:"routing_key"`
			EventAction string `json:"event_action"`
			DedupKey    string `json:"dedup_key"`
			Payload     struct{ Summary, Source, Severity string }
		}
		if err := json.Unmarshal([]byte(p.received()[i]), &e); err != nil || e.EventAction != want || e.DedupKey != "meridian/test/region/eu" || e.RoutingKey != "k3y" || (want == "trigger") != (e.Payload.Severity == "critical") {
			t.Errorf("request %d to PagerDuty is %s (error %v), want a %s for region/eu with the routing key k3y, "+
				"critical only if it is a trigger", i, p.received()[i], err, want)
		}
	}
}

func TestSlackURLStaysSecret(t *testing.T) {
	p := newFakeReceiver(t)
	p.Close() // connections are refused
	live := newFakeReceiver(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "chat", Slack: &notification.SlackReceiver{URL: secrets.Ref{Secret: "url"}}})
	w.secrets["url"] = p.URL + "/T000/hidden"
	n := w.addNotifier()
	w.lead(n)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "it fails", func() bool {
		d := n.Status().Deliveries
		return len(d) > 0 && d[0].Attempts > 2
	})

	text, _ := json.Marshal(n.Status())
	if strings.Contains(string(text), "hidden") || !strings.Contains(string(text), "refused") || n.Status().Receivers[0].Failing == "" {
		t.Errorf("got the status %s, want a failing receiver and a refused connection, without the secret URL", text)
	}

	w.mu.Lock()
	w.secrets["url"] = live.URL + "/T000/hidden"
	w.mu.Unlock()

	d, err := n.Test(t.Context(), "chat")
	if err != nil || d.Status != notification.Delivered || !strings.Contains(allBodies(live), `"type":"mrkdwn","verbatim":true`) || !strings.Contains(allBodies(live), "this is a test") {
		t.Errorf("testing the repaired receiver: got %+v, error %v and the bodies %s; "+
			"want a delivered test message in verbatim mrkdwn", d, err, allBodies(live))
	}
	if _, err := n.Test(t.Context(), "nobody"); apierr.KindOf(err) != apierr.NotFound {
		t.Error(err)
	}
}

func TestAlertmanagerAlertsAreResent(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: p.URL}, Route: &notification.Route{Severities: []string{notification.Critical}}})
	n := w.addNotifier()
	w.lead(n)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "it is sent again", func() bool { return len(p.received()) >= 3 })
	type alert struct {
		Labels           map[string]string
		StartsAt, EndsAt string
	}

	var list []alert
	if err := json.Unmarshal([]byte(p.received()[1]), &list); err != nil || len(list) != 2 || p.paths[0] != "/api/v2/alerts" { // a pool and a region
		t.Fatalf("Alertmanager got %s (error %v) at %v, want 2 alerts at /api/v2/alerts", p.received()[1], err, p.paths)
	}
	if list[0].Labels["object"] != "pool/eu" || list[0].Labels["alertname"] != "MeridianPool" || list[0].StartsAt >= list[0].EndsAt {
		t.Errorf("the first alert is %+v, want MeridianPool for pool/eu, ending after it starts", list[0])
	}

	w.setVerdicts(policy.Up, "eu/a@web")
	eventually(t, "the resolution is sent", func() bool {
		got := p.received()
		return !strings.Contains(got[len(got)-1], "startsAt")
	})
}

// A new leader sends the undelivered notices, and does not repeat the delivered ones.
func TestNewLeaderResumesDelivery(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: p.URL}, Route: &notification.Route{Events: []string{"pool"}}})
	first, second := w.addNotifier(), w.addNotifier()
	w.setVerdicts(policy.Up, "us0/e0@web", "us0/e1@web", "eu/a@web")
	stop := w.lead(first)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "it is sent and recorded", func() bool {
		upto, _ := w.State().Notified.Get("ops")
		return len(p.received()) == 1 && upto >= w.State().Index-2
	})
	stop()
	w.setVerdicts(policy.Up, "eu/a@web") // while there is no leader
	w.leadWithoutWaiting(second)
	eventually(t, "the missed notices are sent", func() bool { return len(p.received()) == 2 })

	if a, b := p.received()[0], p.received()[1]; !strings.Contains(a, `"down"`) || strings.Contains(b, `"down"`) || !strings.Contains(b, `"up"`) {
		t.Errorf("the receiver got\n%s\nand then\n%s\nwant the failure, and then only the recovery", a, b)
	}
}

// leadWithoutWaiting is like lead, but does not wait for the notifier to register the receivers.
func (w *testCluster) leadWithoutWaiting(n *Notifier) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var all sync.WaitGroup
	all.Go(func() { n.RunDelivery(ctx, w.changed) })
	w.t.Cleanup(func() {
		cancel()
		all.Wait()
	})
}

// Notifications go neither to addresses that probes may not reach, nor over plain HTTP to unlisted hosts (S-16).
func TestNotificationAddressRestrictions(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: p.URL}})
	n := w.addNotifier()
	n.cfg.Allow = nil
	if d, err := n.Test(t.Context(), "ops"); err != nil || d.Status != notification.Failed || !strings.Contains(d.Error, "plain HTTP") {
		t.Errorf("plain HTTP to an unlisted host: got %+v, error %v; want a failure that names plain HTTP", d, err)
	}

	n.cfg.Allow = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
	n.cfg.Check = func(netip.AddrPort) error { return errors.New("refused: it is private") }
	if d, err := n.Test(t.Context(), "ops"); err != nil || d.Status != notification.Failed || !strings.Contains(d.Error, "it is private") {
		t.Errorf("an address that the guard refuses: got %+v, error %v; want a failure with its reason", d, err)
	}

	n.cfg.Check = func(netip.AddrPort) error { return nil }
	away := httptest.NewServer(http.RedirectHandler(p.URL, http.StatusTemporaryRedirect))
	defer away.Close()

	w.apply(change.PutObject{Config: policy.Config{Notifications: []notification.Receiver{{Name: "ops", Webhook: &notification.WebhookReceiver{URL: away.URL}}}}})
	if d, err := n.Test(t.Context(), "ops"); err != nil || d.Status != notification.Failed || d.Code != 307 {
		t.Errorf("a receiver that redirects: got %+v, error %v; want a failure with code 307", d, err)
	}
	if len(p.received()) != 0 {
		t.Errorf("it received: %s", allBodies(p))
	}
}

// Controls, members, leaders and configuration changes also cause notices.
func TestNonHealthEvents(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: p.URL}})
	n := w.addNotifier()
	w.lead(n)
	w.apply(change.PutControl{Target: "region/us", Action: policy.Drain})

	for id := range w.State().Controls.All {
		w.apply(change.DeleteControl{ID: id})
	}

	w.apply(change.PutMember{ID: "2", Node: "ns2", Cluster: "192.0.2.2:7300", Feature: feature.Latest})
	now := time.Now()
	for _, silent := range []time.Duration{12 * time.Second, 13 * time.Second} { // the second is a repeat, which is ignored
		n.ObserveProblems(Problems{Lost: map[string]time.Duration{"ns2": silent}, Spare: policy.FailureTolerance{Voters: 1}}, now)
	}
	n.ObserveProblems(Problems{}, now)
	n.ObserveProblems(Problems{}, now.Add(time.Hour))
	n.LeaderChanged("ns2", 7)
	w.apply(change.PutConfig{Config: policy.Config{Regions: []policy.Region{{Name: "ap"}}}, Merge: true})

	for _, want := range []string{`"what":"put"`, `"what":"lifted"`, `"what":"joined"`, "ns2 has not responded for 12s. Clients still get answers", "ns2 is responding again", "ns1 is the new leader (term 7), replacing ns2", "the configuration changed (revision"} {
		eventually(t, want, func() bool { return strings.Contains(allBodies(p), want) })
	}

	if strings.Contains(allBodies(p), "for 13s") {
		t.Error("a lost member is reported twice")
	}
}

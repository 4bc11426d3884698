package cli

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const appCheck = "check=https://app.example.com/healthz"

// newCheckingCluster returns a cluster whose provider creates monitors, with a token that has the scopes.
func newCheckingCluster(w *webhookFixture, scopes ...string) *kubeCluster {
	k := newKubeCluster(w)
	k.token = scopedToken(w.t, w.addr, append(scopes, "zone/example.com", "service/*.example.com", "pool/app*")...)
	k.createsMonitors = true
	k.restart()
	return k
}

// madeMonitors returns the monitors that the provider owns.
func (w *webhookFixture) madeMonitors() []monitor.Monitor {
	return slices.DeleteFunc(w.node.State().Config().Monitors, func(m monitor.Monitor) bool { return policy.OwnerName(m.Owner) != "external-dns" })
}

// wantChecks requires the probes of the monitors that the provider owns.
func (w *webhookFixture) wantChecks(want ...string) {
	w.t.Helper()
	var got []string
	for _, m := range w.madeMonitors() {
		m = m.WithDefaults()
		got = append(got, m.Text())
	}

	if slices.Sort(got); !slices.Equal(got, want) {
		w.t.Errorf("the provider's monitors are %q, want %q", got, want)
	}
}

func TestWebhookMakesMonitors(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	eu, us := newCheckingCluster(w, "monitor/app-*"), newCheckingCluster(w, "monitor/app-*")
	eu.sync(appRecord("192.0.2.7", "region=eu-central", appCheck), appRecord("2001:db8::7", "region=eu-central", appCheck))
	us.sync(appRecord("192.0.2.8", "region=us-east", appCheck))
	w.wantChecks("https :443/healthz")

	made := w.madeMonitors()[0]
	want, _, _ := monitor.ForURL("https://app.example.com/healthz", feature.Latest)
	want.Name, want.Owner = made.Name, made.Owner
	if got, want := mustJSON(t, made), mustJSON(t, want); got != want {
		t.Errorf("the monitor is %s, want %s", got, want)
	}

	w.node.SetVerdict("app.example.com-eu-central/192.0.2.7@"+made.Name, policy.Up)
	w.node.SetVerdict("app.example.com-us-east/192.0.2.8@"+made.Name, policy.Down)
	w.wantAnswers("A", "192.0.2.7")

	t.Log("Another URL leaves the other cluster's probes alone, and the last user takes a monitor along.")
	us.sync(appRecord("192.0.2.8", "region=us-east", "check=tcp://:443"))
	w.wantChecks("https :443/healthz", "tcp :443")
	eu.sync()
	w.wantChecks("tcp :443")
	us.sync(appRecord("192.0.2.8", "region=us-east", "monitor=web"))
	w.wantChecks()
	eu.wantWarnings()
	us.wantWarnings()
}

func TestWebhookKeepsItsMonitorAcrossTheSafeDefaults(t *testing.T) {
	t.Parallel()
	const check = "check=http://app.example.com:8080/"
	w := newWebhookFixture(t)
	w.node.SetFeature(feature.SafeDefaults - 1)
	eu, us := newCheckingCluster(w, "monitor/app-*"), newCheckingCluster(w, "monitor/app-*")
	eu.sync(appRecord("192.0.2.7", "region=eu-central", check))
	before := mustJSON(t, w.madeMonitors())
	if want := `"host":"app.example.com"},"interval":"5s","confirm":"1s","maxFailureRate":"20%"}`; !strings.Contains(before, want) {
		t.Errorf("below the level, the monitors are %s, want %s", before, want)
	}

	w.node.SetFeature(feature.SafeDefaults)
	eu.sync(appRecord("192.0.2.9", "region=eu-central", check))
	us.sync(webhookRecord("app2", "A", "192.0.2.8", "region=us-east", check))
	us.wantWarnings()
	if after := mustJSON(t, w.madeMonitors()); after != before {
		t.Errorf("the monitors are %s, want %s", after, before)
	}

	us.sync()
	eu.sync()
	eu.sync(appRecord("192.0.2.9", "region=eu-central", check))
	if got, want := mustJSON(t, w.madeMonitors()), `"host":"app.example.com:8080"},"interval":"5s"}`; !strings.Contains(got, want) {
		t.Errorf("the new monitors are %s, want %s", got, want)
	}
}

func mustJSON(t *testing.T, v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestWebhookCheckMistakes(t *testing.T) {
	t.Parallel()
	for remedy, c := range map[string]struct {
		flag        bool
		annotations []string
	}{
		"needs the provider's flag --create-monitors": {false, []string{"check=tcp://:1"}},
		"both choose the monitor":                     {true, []string{"check=tcp://:1", "monitor=web"}},
		"the check must be a URL":                     {true, []string{"check=/healthz"}},
		"must not hold credentials":                   {true, []string{"check=https://a:hunter2@app.example.com/"}},
	} {
		k := newCheckingCluster(newWebhookFixture(t), "monitor/*")
		k.sync(appRecord("192.0.2.7", "set=old", appCheck))

		k.createsMonitors = c.flag
		k.restart()
		k.sync(appRecord("192.0.2.8", append(c.annotations, "set=old")...), appRecord("192.0.2.9", append(c.annotations, "set=new")...))
		if strings.Contains(k.log.String(), "hunter2") {
			t.Errorf("the log has the password: %s", &k.log)
		}

		k.wantWarnings(remedy)
		k.wantAnswers("A", "192.0.2.8")
		k.wantChecks("https :443/healthz")
	}
}

func TestWebhookCheckWithoutItsScope(t *testing.T) {
	t.Parallel()
	k := newCheckingCluster(newWebhookFixture(t))
	k.sync(appRecord("192.0.2.7", "set=old"))

	k.sync(appRecord("192.0.2.8", "set=old", appCheck), appRecord("192.0.2.9", "set=new", appCheck))
	k.wantWarnings("needs a scope such as monitor/external-dns-*")
	k.wantAnswers("A", "192.0.2.8")
	k.wantChecks()
}

func TestWebhookSharesATunedMonitor(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	k := newCheckingCluster(w, "monitor/external-dns-*")
	k.sync(appRecord("192.0.2.7", appCheck))
	w.runAsOperator("apply -f -", "monitors: [{name: "+w.madeMonitors()[0].Name+", https: {host: app.example.com, path: /healthz}, interval: 1s}]")
	k.sync()

	k.sync(appRecord("192.0.2.8", appCheck))
	k.wantWarnings()
	w.wantAnswers("A", "192.0.2.8")
	if got := w.madeMonitors()[0].Interval.Brief(); got != "1s" {
		t.Errorf("the interval is %s, want the operator's 1s", got)
	}
}

func TestWebhookTrustsOnlyItsOwnMonitor(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)

	t.Log("A name keeps a monitor that an operator has changed, and can still leave.")
	k := newCheckingCluster(w, "monitor/external-dns-*")
	k.sync(appRecord("192.0.2.7", appCheck))
	w.runAsOperator("apply -f -", "monitors: [{name: "+w.madeMonitors()[0].Name+", tcp: {port: 1}, interval: 1s}]")
	k.sync(appRecord("192.0.2.8", appCheck))
	w.wantAnswers("A", "192.0.2.8")
	k.sync()
	w.wantChecks("tcp :1")
	k.wantWarnings()

	k.sync(appRecord("192.0.2.7", appCheck))
	k.wantWarnings("is not what webhook-check asks for")
	w.wantAnswers("A")
}

func TestWebhookWarnsOfBareSetIdentifiers(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	blue, green := newKubeCluster(w), newKubeCluster(w)
	blue.sync(appRecord("192.0.2.7", "set=blue"), appRecord("2001:db8::7", "set=blue"))
	blue.wantWarnings()

	for range 2 {
		green.sync(appRecord("192.0.2.8", "set=green"))
	}
	green.wantWarnings("app.example.com: each set-identifier gets an equal share")
	w.wantAnswers("A", "192.0.2.7", "192.0.2.8")

	green.sync(appRecord("192.0.2.8", "set=green", "weight=0"))
	blue.sync(appRecord("192.0.2.7", "set=blue"))
	green.wantWarnings()
	blue.wantWarnings()
}

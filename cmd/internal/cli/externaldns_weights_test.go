package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/externaldns"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// kubeCluster stands in for one Kubernetes cluster's ExternalDNS, with a provider of its own.
type kubeCluster struct {
	*webhookFixture
	log   bytes.Buffer
	owned map[string]bool // by the key of records

	token           string
	createsMonitors bool
}

func newKubeCluster(w *webhookFixture) *kubeCluster {
	k := &kubeCluster{webhookFixture: &webhookFixture{t: w.t, node: w.node, addr: w.addr}, owned: map[string]bool{}, token: webtest.Token}
	k.restart()
	return k
}

// restart replaces the provider.
func (k *kubeCluster) restart() {
	conn, err := (&cmdutil.GlobalFlags{Addr: k.addr, Token: k.token, Output: "table"}).Connect()
	if err != nil {
		k.t.Fatal(err)
	}

	log := slog.New(slog.NewTextHandler(&k.log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	provider, err := externaldns.New(k.t.Context(), webhookCluster{conn}, nil, log)
	if err != nil {
		k.t.Fatal(err)
	}

	provider.CreateMonitors(k.createsMonitors)
	k.handler = provider.Handler()
}

// records calls the webhook, and returns the records in its response by name, type and set identifier.
func (k *kubeCluster) records(method, path, body string) map[string]any {
	var list []map[string]any
	if err := json.Unmarshal([]byte(k.call(method, path, body, http.StatusOK)), &list); err != nil {
		k.t.Fatal(err)
	}

	byKey := map[string]any{}
	for _, r := range list {
		byKey[fmt.Sprintln(r["dnsName"], r["recordType"], r["setIdentifier"])] = r
	}
	return byKey
}

// sync makes the cluster's records equal the wanted ones, and requires that nothing is left to do afterwards.
func (k *kubeCluster) sync(wanted ...string) {
	k.t.Helper()
	for round := 0; ; round++ {
		have := k.records(http.MethodGet, "/records", "")
		want := k.records(http.MethodPost, "/adjustendpoints", "["+strings.Join(wanted, ",")+"]")
		plan := map[string][]any{}
		for key := range want {
			if have[key] == nil {
				k.owned[key] = true
			}
		}

		for key := range k.owned {
			switch {
			case reflect.DeepEqual(have[key], want[key]):
			case have[key] == nil:
				plan["create"] = append(plan["create"], want[key])
			case want[key] == nil:
				plan["delete"] = append(plan["delete"], have[key])
			default:
				plan["updateOld"] = append(plan["updateOld"], have[key])
				plan["updateNew"] = append(plan["updateNew"], want[key])
			}
		}

		if len(plan) == 0 {
			return
		} else if round == 2 {
			k.t.Fatalf("ExternalDNS still plans %v", plan)
		}

		body, _ := json.Marshal(plan)
		k.call(http.MethodPost, "/records", string(body), http.StatusNoContent)
	}
}

// wantWarnings requires that the provider has logged one warning with each text, and no others, since the last call.
func (k *kubeCluster) wantWarnings(texts ...string) {
	k.t.Helper()
	lines := slices.Collect(strings.Lines(k.log.String()))
	k.log.Reset()
	if !slices.EqualFunc(lines, texts, strings.Contains) {
		k.t.Errorf("the provider logged %q, want %q", lines, texts)
	}
}

var explainedAnswer = regexp.MustCompile(`(?m)^ +[\d.]+ % +(\S+)`)

// wantAnswers requires what an American client gets for app.example.com. query has a type, and flags for explain.
func (w *webhookFixture) wantAnswers(query string, want ...string) {
	w.t.Helper()
	out, _ := runLine(w.t, w.addr, "explain app.example.com --client 8.8.8.8 "+query, "")
	got := map[string]bool{}
	for _, m := range explainedAnswer.FindAllStringSubmatch(out, -1) {
		got[m[1]] = true
	}

	if !slices.Equal(slices.Sorted(maps.Keys(got)), want) {
		w.t.Errorf("%s: want %v in:\n%s", query, want, out)
	}
}

// appRecord returns a record of app.example.com, of the type that fits its target.
func appRecord(target string, annotations ...string) string {
	typ := "A"
	if strings.Contains(target, ":") {
		typ = "AAAA"
	} else if strings.HasSuffix(target, ".net") {
		typ = "CNAME"
	}
	return strings.ReplaceAll(webhookRecord("app", typ, target, annotations...), "webhook/aws-", "aws/")
}

func euRecord(target string, annotations ...string) string {
	return appRecord(target, append(annotations, "pool=eu", "region=eu-central")...)
}

func usRecord(target string, annotations ...string) string {
	return appRecord(target, append(annotations, "pool=us", "region=us-east")...)
}

func TestWebhookKeepsWeightZeroInReserve(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	eu, us, standby := newKubeCluster(w), newKubeCluster(w), newKubeCluster(w)
	eu.sync(euRecord("192.0.2.7", "weight=100"))
	us.sync(usRecord("192.0.2.8", "weight=0"))
	w.wantAnswers("A", "192.0.2.7")
	w.wantAnswers("A --assume force-down:pool/eu", "192.0.2.8")
	w.wantAnswers("A --assume drain:pool/eu", "192.0.2.8")

	t.Log("A reserve comes before the next priority.")
	standby.sync(appRecord("192.0.2.9", "pool=standby", "priority=1"))
	w.wantAnswers("A", "192.0.2.7")
	w.wantAnswers("A --assume force-down:pool/eu", "192.0.2.8")
	w.wantAnswers("A --assume force-down:pool/eu --assume force-down:pool/us", "192.0.2.9")
	standby.sync()

	t.Log("It gets no clients for having an IP version that the others lack.")
	us.sync(usRecord("192.0.2.8", "weight=0"), usRecord("2001:db8::8", "weight=0"))
	w.wantAnswers("A", "192.0.2.7")
	w.wantAnswers("AAAA")
	w.wantAnswers("A --assume force-down:pool/eu", "192.0.2.8")
	w.wantAnswers("AAAA --assume drain:pool/eu", "2001:db8::8")
	eu.sync(euRecord("192.0.2.7", "weight=100"), euRecord("2001:db8::7", "weight=100"))
	w.wantAnswers("AAAA", "2001:db8::7")

	t.Log("Nor for having addresses where the others have a hostname.")
	eu.sync(euRecord("lb.example.net", "weight=100"))
	w.wantAnswers("A", "lb.example.net.")
	w.wantAnswers("AAAA", "lb.example.net.")

	us.sync(usRecord("192.0.2.8", "weight=100"))
	eu.sync(euRecord("192.0.2.7", "weight=100"))
	w.wantAnswers("A", "192.0.2.8")
	eu.wantWarnings()
	us.wantWarnings()
}

func TestWebhookSteersBothFamiliesInOneStep(t *testing.T) {
	t.Parallel()
	k := newKubeCluster(newWebhookFixture(t))
	k.sync(appRecord("192.0.2.7"), appRecord("2001:db8::7"))
	k.sync(euRecord("192.0.2.8"))
	k.wantAnswers("A", "192.0.2.8")
	k.wantAnswers("AAAA")

	k.sync(euRecord("192.0.2.8"), euRecord("2001:db8::8"))
	k.wantAnswers("AAAA", "2001:db8::8")
}

func TestWebhookReserveWithoutRegionKeepsWeights(t *testing.T) {
	t.Parallel()
	k := newKubeCluster(newWebhookFixture(t))
	k.sync(euRecord("192.0.2.7", "weight=90"), usRecord("192.0.2.8", "weight=10"), appRecord("2001:db8::9", "pool=new", "weight=0"))
	k.wantAnswers("A", "192.0.2.7", "192.0.2.8")
	k.wantAnswers("AAAA")
}

func TestWebhookWarnsOfIdleWeights(t *testing.T) {
	t.Parallel()
	k := newKubeCluster(newWebhookFixture(t))
	k.sync(euRecord("192.0.2.7", "weight=90"), usRecord("192.0.2.8", "weight=10"))
	k.wantWarnings("app.example.com: webhook-weight has no effect between regions")

	k.sync(euRecord("192.0.2.7", "priority=1"), usRecord("192.0.2.8", "weight=0"))
	k.wantWarnings("app.example.com: webhook-weight 0 has no effect")

	k.sync(appRecord("192.0.2.7", "pool=eu", "weight=90"), usRecord("192.0.2.8", "weight=10"))
	k.wantWarnings()
}

// earlierPool returns a pool as version 0.7 writes it. owns says whether that takes the service for its own.
func earlierPool(name, region, address string, weight int, owns bool) string {
	return fmt.Sprintf(`{name: %s, owner: external-dns, endpoints: [{name: %s, owner: external-dns, address: %[2]s, region: %s, weight: %d,
  labels: {external-dns/app.example.com: "service=%t&set=%[1]s&ttl=30"}}]}`, name, address, region, weight, owns)
}

func TestWebhookManagesServicesBesideEarlierVersions(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	w.runAsOperator("apply -f -", "pools: ["+earlierPool("eu", "eu-central", "192.0.2.7", 100, true)+","+earlierPool("us", "us-east", "192.0.2.8", 0, true)+`]
services: [{name: app.example.com, owner: external-dns, ttl: 30, steer: {nearest: [{pool: eu, weight: 100}, {pool: us, weight: 0}]}}]`)
	w.wantAnswers("A", "192.0.2.8")

	eu, record := newKubeCluster(w), euRecord("192.0.2.7", "weight=100")
	eu.sync(record)
	w.wantAnswers("A", "192.0.2.7")

	revision := w.node.State().Revision
	if eu.sync(record); w.node.State().Revision != revision {
		t.Error("the provider writes the service again at every interval")
	}

	t.Log("The earlier version changes its weight, but not the service.")
	w.runAsOperator("apply -f -", "pools: ["+earlierPool("us", "us-east", "192.0.2.8", 100, false)+"]")
	eu.sync(record)
	w.wantAnswers("A", "192.0.2.8")

	t.Log("An operator's service stays, even if the provider has once written the same.")
	w.runAsOperator("apply -f -", "services: [{name: app.example.com, ttl: 30, steer: {failover: [{pool: eu}, {pool: us}]}}]")
	w.runAsOperator("apply -f -", "pools: ["+earlierPool("us", "us-east", "192.0.2.9", 100, false)+"]")
	eu.sync(record)
	w.wantAnswers("A", "192.0.2.7")
}

func TestWebhookPublishesNoFlawedRecord(t *testing.T) {
	t.Parallel()
	w := newWebhookFixture(t)
	newKubeCluster(w).sync(appRecord("192.0.2.7", "set=old", "priority=1"))

	k := newKubeCluster(w)
	for annotation, remedy := range map[string]string{
		"priorty=2":                       "webhook-priorty is unknown; remove it, or write one of webhook-pool,",
		"aws-weight=0":                    "aws-weight is for another provider, and has no effect; use webhook-weight",
		"aws-failover=SECONDARY":          "use webhook-priority",
		"aws-geolocation-country-code=DE": "use webhook-region",
	} {
		annotations := []string{"set=new", "monitor=web", annotation}
		for range 2 {
			k.sync(appRecord("192.0.2.8", annotations...), appRecord("2001:db8::8", annotations...))
		}

		k.wantWarnings(remedy)
		w.wantAnswers("A", "192.0.2.7")
		w.wantAnswers("AAAA")
	}

	t.Log("Another provider's annotations can stay beside Meridian's.")
	k.sync(appRecord("192.0.2.8", "set=new", "aws-failover=PRIMARY", "aws-evaluate-target-health=true", "priority=0"))
	k.wantWarnings()
	k.sync(appRecord("192.0.2.9", "set=new", "aws-weight=5", "priority=0"))
	k.wantWarnings("app.example.com: the annotation aws-weight")
	w.wantAnswers("A", "192.0.2.9")
}

func TestWebhookKeepsFlawedRecordPublished(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ before, after []string }{
		"priority":         {[]string{"set=us", "priority=2"}, []string{"set=us", "priorty=2"}},
		"weight":           {[]string{"set=us", "priority=1", "weight=0"}, []string{"set=us", "aws-weight=0"}},
		"default set":      {[]string{"region=us-east", "priority=2"}, []string{"regoin=us-east", "priority=2"}},
		"every annotation": {[]string{"priority=2"}, []string{"priorty=2"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWebhookFixture(t)
			newKubeCluster(w).sync(euRecord("192.0.2.7", "priority=1"))
			k := newKubeCluster(w)
			k.sync(appRecord("192.0.2.8", c.before...))

			for _, targets := range [][]string{{"192.0.2.8"}, {"192.0.2.9"}, {"192.0.2.9", "2001:db8::9"}, {"lb.example.net"}} {
				var records []string
				for _, target := range targets {
					records = append(records, appRecord(target, c.after...))
				}

				k.restart()
				k.sync(records...)
				k.wantWarnings("a published one keeps its steering")
				w.wantAnswers("A --assume force-down:pool/eu", strings.Replace(targets[0], ".net", ".net.", 1))
			}

			w.wantAnswers("A", "192.0.2.7")
			k.sync()
			w.wantAnswers("A --assume force-down:pool/eu", "192.0.2.7")
		})
	}
}

func TestWebhookKeepsFlawedPlainRecordPublished(t *testing.T) {
	t.Parallel()
	k := newKubeCluster(newWebhookFixture(t))
	k.sync(appRecord("192.0.2.7"))
	k.sync(appRecord("192.0.2.8", "set=eu", "aws-weight=100"))
	if !k.has(appRecord("192.0.2.8")) {
		t.Error("the plain record is gone, or has its old address")
	}
}

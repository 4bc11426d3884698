package web_test

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// recordBypass records that www.example.org has led to a service, and no longer does.
func recordBypass(r *rig) {
	for _, elsewhere := range []string{"", "it does not exist"} {
		found := map[string]policy.EntryPoint{"host/www.example.org": {Service: "www.example.com", Elsewhere: elsewhere}}
		if _, err := r.node.Propose(context.Background(), change.Change{Body: change.RecordEntryPoints{Found: found}}); err != nil {
			r.t.Fatal(err)
		}
	}
}

// checkMention checks whether a response contains a text.
func checkMention(t *testing.T, res response, text string, want bool) {
	t.Helper()
	if strings.Contains(string(res.body), text) != want {
		t.Errorf("containing %q is %v, want %v: %s", text, !want, want, res.body)
	}
}

func TestBypassIsNamedUntilDismissed(t *testing.T) {
	r := newStatusRig(t)
	recordBypass(r)
	checkMention(t, r.call("GET", "/status", ""), "meridian service dismiss www.example.org", true)
	checkMention(t, r.call("GET", "/status", ""), `"urgent"`, false)

	r.send("POST", "/controls", `{"target":"region/us-east","action":"drain","reason":"test"}`).wantStatus(201)
	var verdict string
	for id := range r.node.State().Controls.All {
		verdict = "/controls/" + id + "/verdict"
	}
	checkMention(t, r.call("GET", verdict, ""), "; www.example.org no longer leads to www.example.com", true)

	r.call("POST", "/bypasses/a..b/dismiss", "").wantStatus(400)
	r.call("POST", "/bypasses/WWW.example.org./dismiss", "").wantStatus(200)
	checkMention(t, r.call("GET", "/status", ""), "www.example.org", false)
	checkMention(t, r.call("GET", verdict, ""), "www.example.org", false)
}

func TestRestoreElsewhereNamesWhatItActivates(t *testing.T) {
	r := newLoadedRig(t)
	putDrillPlan(r)
	checkMention(t, r.restore("", r.takeBackup("")).wantStatus(200), "scheduled drills", false)

	from := r.node.State().Clone()
	from.Cluster.ID = "other"
	pager := notification.Receiver{Name: "pager", Webhook: &notification.WebhookReceiver{URL: "https://ops.example.com/"}}
	from.Receivers.Set("pager", policy.Object[notification.Receiver]{Spec: pager})

	var file bytes.Buffer
	if _, err := (change.Backup{}).Write(&file, from); err != nil {
		t.Fatal(err)
	}

	for _, query := range []string{"?dryRun=true", ""} {
		res := r.restore(query, file.String()).wantStatus(200)
		checkMention(t, res, "notifications: pager", true)
		checkMention(t, res, "pauses scheduled drills (away)", true)
		checkMention(t, res, "Serve HTTPS at the names that your sidecars use", true)
		checkMention(t, res, "meridian cluster show-passphrase", true)

		// The CLI of release 0.9.0 prints only the warnings.
		fresh := decode[api.ConfigResult](newRig(t).restore(query, file.String()).wantStatus(200))
		if warnings := strings.Join(fresh.Warnings, "\n"); !strings.Contains(warnings, "meridian drill resume") {
			t.Errorf("a new cluster does not warn of paused drills:\n%s", warnings)
		}
	}

	checkMention(t, r.call("GET", "/status", ""), "meridian drill resume", true)
	checkMention(t, r.call("GET", "/drill-plans", ""), "schedulesPaused", true)
	r.call("POST", "/drill-schedules/resume", "").wantStatus(200)
	checkMention(t, r.call("GET", "/status", ""), "meridian drill resume", false)
	checkMention(t, r.call("GET", "/drill-plans", ""), "schedulesPaused", false)
}

func TestUnsteeredRecordsAreNamed(t *testing.T) {
	const text = "do not move the clients of the A records of v6.example.com"
	r := newStatusRig(t)
	r.putConfig(`
pools:
  - {name: v6-us, region: us-east, endpoints: [{name: a, address: "2001:db8::61"}]}
  - {name: v6-eu, region: eu-central, endpoints: [{name: a, address: "2001:db8::62"}]}
services: [{name: v6.example.com, steer: {failover: [{pool: v6-us}, {pool: v6-eu}]}}]`).wantStatus(200)
	checkMention(t, r.call("GET", "/status", ""), "unsteered", false)

	r.send("PUT", "/zones/example.com/rrsets/v6.example.com/A", `{"ttl":60,"records":["192.0.2.61"]}`).wantStatus(201)
	checkMention(t, r.call("GET", "/status", ""), text, true)
	checkMention(t, r.send("POST", "/controls", `{"target":"pool/v6-us","action":"drain","reason":"test"}`).wantStatus(201), text, true)
	for id := range r.node.State().Controls.All {
		checkMention(t, r.call("GET", "/controls/"+id+"/verdict", ""), text, true)
		checkMention(t, r.call("GET", "/controls/"+id+"/verdict", ""), `"unsteered"`, true)
	}
}

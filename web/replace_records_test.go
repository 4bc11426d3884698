package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

const shopService = `{"name":"shop.example.com","names":["store.example.com"],"steer":{"pool":"web-eu"}}`

// newShopRig returns a rig whose zone has live records at both names of shopService.
func newShopRig(t *testing.T) *rig {
	r := newLoadedRig(t)
	r.commit(zoneChange("example.com", 2, "shop A 192.0.2.7\nshop MX 10 mx1.example.net.\nstore CNAME shop\n"))
	return r
}

// wantRecords checks the records of a name in example.com, given as "TYPE DATA" and separated by commas.
func (r *rig) wantRecords(label, want string) {
	r.t.Helper()
	var got []string
	for _, set := range decode[api.RRsetPage](r.call("GET", "/zones/example.com/rrsets?name="+label+".example.com", "").wantStatus(200)).Items {
		got = append(got, set.Type+" "+strings.Join(set.Records, " "))
	}
	if text := strings.Join(got, ", "); text != want {
		r.t.Errorf("%s has %q, want %q", label, text, want)
	}
}

func TestReplaceRecords(t *testing.T) {
	for name, c := range map[string]struct{ method, path, body string }{
		"document":       {"PUT", "/config?merge=true&replaceRecords=%t", `{"services":[` + shopService + `]}`},
		"object":         {"PUT", "/services/shop.example.com?replaceRecords=%t", shopService},
		"batch document": {"POST", "/changes", `{"changes":[{"config":{"merge":true,"replaceRecords":%t,"document":{"services":[` + shopService + `]}}}]}`},
		"batch object":   {"POST", "/changes", `{"changes":[{"putObject":{"replaceRecords":%t,"service":` + shopService + `}}]}`},
	} {
		t.Run(name, func(t *testing.T) {
			r := newShopRig(t)
			send := func(replace bool) response {
				fill := strings.NewReplacer("%t", fmt.Sprint(replace)).Replace
				return r.send(c.method, fill(c.path), fill(c.body))
			}
			content, revision := r.servedContent(), r.node.State().Revision
			send(false).wantStatus(422).mentions("--replace-records", `"needs-replace"`)

			if a := send(true); a.status >= 300 || r.node.State().Revision != revision+1 {
				t.Fatalf("revision %d after %d: %s", r.node.State().Revision, revision, a.body)
			}
			r.wantRecords("shop", "MX 10 mx1.example.net.")
			r.call("GET", "/explain?name=store.example.com&type=A", "").wantStatus(200).mentions("198.51.100.1")

			r.undo(revision+1, "").wantStatus(200)
			if got := r.servedContent(); got != content {
				t.Errorf("after undo:\n%s\nwant\n%s", got, content)
			}
		})
	}
}

func TestReplaceRecordsDeletesOnlyWhatTheServiceAnswers(t *testing.T) {
	r := newShopRig(t)
	const cdn = "pools: [{name: cdn, endpoints: [{name: a, hostname: cdn.example.net}]}]\nservices: [{name: shop.example.com, steer: {pool: cdn}}]"
	r.call("PUT", "/config?merge=true&replaceRecords=true", cdn, "Content-Type", mediaYAML).wantStatus(422).mentions("resolve: flatten")
	r.wantRecords("shop", "A 192.0.2.7, MX 10 mx1.example.net.")

	r.commit(`{"editZone":{"zone":"example.com","updates":[{"op":"add","name":"shop.example.com","type":"AAAA","ttl":5,"records":["2001:db8::7"]}]}}`)
	r.send("PUT", "/pools/v6", `{"name":"v6","endpoints":[{"name":"a","address":"2001:db8::1"}]}`).wantStatus(201)
	r.send("PUT", "/services/shop.example.com?replaceRecords=true", `{"name":"shop.example.com","steer":{"pool":"v6"}}`).wantStatus(201).mentions("the A records of shop.example.com stay")
	r.wantRecords("shop", "A 192.0.2.7, MX 10 mx1.example.net.")

	r.send("PUT", "/pools/v6?replaceRecords=true", `{"name":"v6","endpoints":[{"name":"a","addresses":["198.51.100.1","2001:db8::1"]}]}`).wantStatus(200)
	r.wantRecords("shop", "MX 10 mx1.example.net.")
}

func TestKeepRecords(t *testing.T) {
	r := newLoadedRig(t)
	r.putConfig(`
pools:
  - {name: dual, endpoints: [{name: a, addresses: [192.0.2.21, "2001:db8::21"]}, {name: b, address: 192.0.2.22}, {name: c, address: 192.0.2.23}]}
  - {name: cdn, endpoints: [{name: a, hostname: cdn.example.net}]}
services:
  - {names: [a.example.com, b.example.com], families: independent, steer: {pool: dual}}
  - {name: c.example.com, steer: {pool: cdn}}
  - {name: d.example.com, steer: {geo: [{match: {countries: [DE]}, pool: dual}], fence: true}}`).wantStatus(200)
	r.drain(`{"target":"endpoint/dual/c","action":"drain","reason":"broken"}`).wantStatus(201)
	r.send("POST", "/changes", `{"changes":[`+recordChange("a", "example.com")+`]}`).wantStatus(409).mentions("service/a.example.com --keep-records")

	r.send("PUT", "/services/a.example.com?keepRecords=true", `{"name":"a.example.com","families":"independent","steer":{"pool":"dual"}}`).wantStatus(200)
	r.wantRecords("b", "A 192.0.2.21 192.0.2.22, AAAA 2001:db8::21")

	content, revision := r.servedContent(), r.node.State().Revision
	r.call("DELETE", "/services/c.example.com?keepRecords=true", "").wantStatus(200)
	r.wantRecords("c", "CNAME cdn.example.net.")
	r.undo(revision+1, "").wantStatus(200)
	if got := r.servedContent(); got != content {
		t.Errorf("after undo:\n%s\nwant\n%s", got, content)
	}

	r.call("DELETE", "/services/d.example.com?keepRecords=true", "").wantStatus(409).mentions("has no answer for a client without a location")
}

func TestRecordOptionsNeedTheZonesScope(t *testing.T) {
	r := newShopRig(t)
	services := policy.Scopes{"service/shop.example.com", "service/store.example.com", "service/www.example.com"}
	var shop policy.Config
	shop.Services = []policy.Service{{Name: "\x04shop\x07example\x03com\x00", Steer: policy.Steering{Pool: "web-eu"}}}

	replace := change.RecordOptions{ReplaceRecords: true}
	keep := change.RecordOptions{KeepRecords: true}
	for _, body := range []change.Body{
		change.PutConfig{Config: shop, Merge: true, RecordOptions: replace},
		change.PutObject{Config: shop, RecordOptions: replace},
		change.DeleteObject{Object: "service/www.example.com", RecordOptions: keep},
	} {
		s := r.node.State()
		if _, out, _ := change.Apply(s, s.Index+1, change.Change{Scopes: services, Body: body}); out.Refused == nil || !strings.Contains(out.Refused.Message, "would change zone/example.com") {
			t.Errorf("%T without the zone's scope: %v", body, out.Refused)
		}
		if _, out, _ := change.Apply(s, s.Index+1, change.Change{Scopes: append(services, "zone/example.com"), Body: body}); out.Refused != nil {
			t.Errorf("%T with the zone's scope: %v", body, out.Refused)
		}
	}
}

func TestReplaceRecordsObeysReviewRules(t *testing.T) {
	r := newShopRig(t)
	r.node.AddToken("reviewer", "second", "editor")
	r.putConfig("reviewRules: [{name: two, kinds: [zone]}]").wantStatus(200)
	r.send("PUT", "/services/shop.example.com?replaceRecords=true", shopService).wantProblem(409, "unsafe")

	created := r.send("POST", "/drafts", `{"title":"t","changes":[{"putObject":{"replaceRecords":true,"service":`+shopService+`}}]}`).wantStatus(201)
	draft := "/drafts/" + decode[api.DraftWritten](created).Id
	r.call("POST", draft+"/publish", "").wantProblem(409, "unsafe")
	r.call("POST", draft+"/reviews", `{"verdict":"approve"}`, "Content-Type", mediaJSON, "Authorization", "Bearer second").wantStatus(200)
	r.call("POST", draft+"/publish", "").wantStatus(200)
	r.wantRecords("shop", "MX 10 mx1.example.net.")
}

// An older node would ignore the options, and its state would diverge.
func TestRecordOptionsNeedTheirFeatureLevel(t *testing.T) {
	r := newShopRig(t)
	r.node.SetFeature(feature.Records - 1)
	r.send("PUT", "/services/shop.example.com?replaceRecords=true", shopService).wantStatus(409).mentions("feature level 12")
	r.call("PUT", "/config?replaceRecords=true&dryRun=true", webtest.Document, "Content-Type", mediaYAML).wantStatus(409).mentions("feature level 12")
	r.call("DELETE", "/services/www.example.com?keepRecords=true", "").wantStatus(409).mentions("feature level 12")
	r.send("POST", "/drafts", `{"title":"t","changes":[{"deleteObject":{"object":"service/www.example.com","keepRecords":true}}]}`).wantStatus(409).mentions("feature level 12")

	keep := change.RecordOptions{KeepRecords: true}
	for _, body := range []change.Body{change.PutConfig{RecordOptions: keep}, change.PutObject{RecordOptions: keep}, change.DeleteObject{RecordOptions: keep}} {
		batch := change.Batch{Parts: []change.Part{{Body: body}}}
		encoded, err := change.EncodeBody(batch)
		if err != nil {
			t.Fatal(err)
		}

		for _, proposal := range []change.Body{body, batch, change.PutDraft{Body: encoded}} {
			if change.CheckProposal(r.node.State(), proposal) == nil {
				t.Errorf("%T with %T may enter the log", proposal, body)
			}
		}
	}
}

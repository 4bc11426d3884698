package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestConfigIsByteStable(t *testing.T) {
	r := newLoadedRig(t)
	for _, media := range []string{"application/json", "application/yaml"} {
		first := r.call("GET", "/config", "", "Accept", media).wantStatus(200)
		w := decode[api.ConfigResult](r.call("PUT", "/config", string(first.body), "Content-Type", media).wantStatus(200))
		if want := first.header.Get("ETag"); fmt.Sprintf(`"%d"`, w.Revision) != want {
			t.Errorf("%s: putting back what was read made revision %d of %s", media, w.Revision, want)
		}
		if second := r.call("GET", "/config", "", "Accept", media); string(second.body) != string(first.body) {
			t.Errorf("%s: the bytes changed:\n%s\n%s", media, first.body, second.body)
		}
	}
}

func TestConfigDryRun(t *testing.T) {
	r := newLoadedRig(t)
	before := r.node.State()
	next := strings.Replace(webtest.Document, "ttl: 30", "ttl: 20", 1)

	plan := decode[api.ConfigResult](r.call("PUT", "/config?dryRun=true", next, "Content-Type", "application/yaml").wantStatus(200))
	if !plan.DryRun || plan.Revision != before.ConfigRevision || len(plan.Changes) != 1 {
		t.Fatalf("the plan is %+v", plan)
	}
	if c := plan.Changes[0]; c.Op != "change" || c.Object != "service/www.example.com" || c.Field != "ttl" || c.Old != "30" || c.New != "20" {
		t.Errorf("the change is %+v", c)
	}
	if r.node.State() != before {
		t.Error("a dry run changed the state")
	}

	r.call("PUT", "/config?dryRun=true", next, "Content-Type", "application/yaml", "If-Match", `"1"`).wantProblem(412, "stale")
	gone := strings.Replace(webtest.Document, "pool: web-eu}", "pool: web-oz}", 1)
	r.call("PUT", "/config?dryRun=true", gone, "Content-Type", "application/yaml").wantProblem(422, "invalid")

	// An unknown parameter is rejected, because a misspelled dryRun would cause a write.
	r.call("PUT", "/config?dryrun=true", next, "Content-Type", "application/yaml").wantProblem(400, "bad-request")
	r.call("PUT", "/config?dryRun=perhaps", next, "Content-Type", "application/yaml").wantProblem(400, "bad-request")
	r.call("PUT", "/config?dryRun=true&dryRun=false", next, "Content-Type", "application/yaml").wantProblem(400, "bad-request")
	if r.node.State() != before {
		t.Error("a refused call changed the state")
	}
}

func TestConfigWarningsAreReturned(t *testing.T) {
	r := newLoadedRig(t)
	doc := strings.Replace(webtest.Document, "regions:\n", "regions:\n  - {name: us-west, place: {iata: SFO}}\n", 1)
	doc = strings.Replace(doc, "pools:\n", "pools:\n  - {name: west, region: us-west, monitor: web, endpoints: [{name: a, address: 192.0.2.21}]}\n", 1)
	doc = strings.Replace(doc, "nearest:\n", "nearest:\n        - {pool: west, bias: -99}\n", 1)
	for _, path := range []string{"/config?dryRun=true", "/config"} {
		w := decode[api.ConfigResult](r.call("PUT", path, doc, "Content-Type", "application/yaml").wantStatus(200))
		if len(w.Warnings) == 0 || !strings.Contains(strings.Join(w.Warnings, "\n"), "geolocation: subdivisions") {
			t.Errorf("%s warned of %q", path, w.Warnings)
		}
	}
}

// An HTTPS record whose address hints bypass steering causes a warning, both when the zone is put and with the
// configuration (D-48).
func TestHintsThatBypassSteeringWarn(t *testing.T) {
	r := newLoadedRig(t)
	const want = "the HTTPS record of www.example.com hints at 192.0.2.99 for www.example.com, which service www.example.com steers"
	w := decode[api.WriteResult](r.call("PUT", "/zones/example.com", webtest.Zone+"www IN HTTPS 1 . ipv4hint=192.0.2.99\n", "Content-Type", "text/dns").wantStatus(200))
	if !strings.Contains(strings.Join(w.Warnings, "\n"), want) {
		t.Errorf("the import warned of %q", w.Warnings)
	}

	c := decode[api.ConfigResult](r.call("PUT", "/config?dryRun=true", webtest.Document, "Content-Type", "application/yaml").wantStatus(200))
	if !strings.Contains(strings.Join(c.Warnings, "\n"), want) {
		t.Errorf("the plan warned of %q", c.Warnings)
	}

	// An endpoint's own HTTPS record conflicts with the zone's. Without the zone's, it is stored unchanged.
	doc := strings.Replace(webtest.Document, "{name: a, address: 198.51.100.1}", "{name: a, address: 198.51.100.1, records: {HTTPS: [1 . alpn=h2 ipv4hint=198.51.100.1]}}", 1)
	r.call("PUT", "/config", doc, "Content-Type", "application/yaml").wantProblem(422, "invalid")
	r.call("PUT", "/zones/example.com", webtest.Zone, "Content-Type", "text/dns").wantStatus(200)
	r.call("PUT", "/config", doc, "Content-Type", "application/yaml").wantStatus(200)
	if got := string(r.call("GET", "/config", "", "Accept", "application/yaml").wantStatus(200).body); !strings.Contains(got, `records: {HTTPS: ["1 . alpn=h2 ipv4hint=198.51.100.1"]}`) {
		t.Errorf("the configuration is\n%s", got)
	}
}

// TestTTLAndSizeWarnings covers D-93 and A-12.
func TestTTLAndSizeWarnings(t *testing.T) {
	r := newLoadedRig(t)
	var list []string
	for i := range 80 {
		list = append(list, fmt.Sprintf("203.0.113.%d", i))
	}

	many := "addresses: [" + strings.Join(list, ", ") + "]}"
	for what, c := range map[string]struct{ old, next, want string }{
		"usual":     {"ttl: 30", "ttl: 300", ""},
		"long":      {"ttl: 30", "ttl: 301", "service www.example.com: resolvers can cache a failed server for the full TTL of 301 s"},
		"short":     {"ttl: 30", "ttl: 29", "service www.example.com: a TTL of 29 s"},
		"unchecked": {"monitor: web\n", "minAvailable: 1\n", ""},
		"large":     {"address: 198.51.100.1}", many, "endpoint/web-eu/a has 80 A records, giving a response of about 1324 bytes for www.example.com; responses over 1232"},
	} {
		doc := strings.ReplaceAll(webtest.Document, c.old, c.next)
		if what == "unchecked" {
			doc = strings.Replace(doc, "ttl: 30", "ttl: 3600", 1)
		}
		w := decode[api.ConfigResult](r.call("PUT", "/config?dryRun=true", doc, "Content-Type", "application/yaml").wantStatus(200))
		all := strings.Join(w.Warnings, "\n")
		if (c.want == "" && (strings.Contains(all, "TTL") || strings.Contains(all, "octets"))) || !strings.Contains(all, c.want) {
			t.Errorf("%s: warned of %q, want %q", what, w.Warnings, c.want)
		}
	}
}

func TestProblemsPointIntoSentDocument(t *testing.T) {
	r := newLoadedRig(t)

	// The stored configuration is sorted by name, unlike this document, and has more objects than a merged document.
	doc := "pools:\n  - {name: web-zz, region: nowhere, endpoints: []}\n  - {name: web-aa, region: eu-central, monitor: web, endpoints: [{name: a, address: 192.0.2.9}]}\n"
	p := r.call("PUT", "/config?merge=true", doc, "Content-Type", "application/yaml").wantProblem(422, "invalid")
	if len(p.Problems) == 0 || p.Problems[0].Pointer != "/pools/0/region" || p.Problems[0].Line != 2 {
		t.Errorf("the problems are %+v", p.Problems)
	}

	p = r.call("PUT", "/config?merge=true", "monitors:\n  - {name: x, tcp: {port: 1}}\n  - {name: x, tcp: {port: 2}}\n", "Content-Type", "application/yaml").wantProblem(422, "invalid")
	if len(p.Problems) != 1 || p.Problems[0].Pointer != "/monitors/1" || p.Problems[0].Line != 3 {
		t.Errorf("the problems are %+v", p.Problems)
	}

	p = r.call("PUT", "/config", "regions: []\npools:\n  - {name: x, regiom: y}\n", "Content-Type", "application/yaml").wantProblem(422, "invalid")
	if len(p.Problems) == 0 || p.Problems[0].Line != 3 || p.Problems[0].Column == 0 {
		t.Errorf("the problems are %+v", p.Problems)
	}

	// The missing zone is found only against the state, but is still reported at the service's line.
	p = r.call("PUT", "/config?merge=true", "services:\n  - {name: www.example.org, steer: {pool: web-eu}}\n", "Content-Type", "application/yaml").wantProblem(422, "invalid")
	if len(p.Problems) != 1 || p.Problems[0].Pointer != "/services/0" || p.Problems[0].Line != 2 {
		t.Errorf("the problems are %+v", p.Problems)
	}
}

// TestMergeKeepsOtherObjects checks the behaviour that meridian apply relies on.
func TestMergeKeepsOtherObjects(t *testing.T) {
	r := newLoadedRig(t)
	r.call("PUT", "/config?merge=true", "regions: [{name: ap-southeast, place: {iata: SIN}}]", "Content-Type", "application/yaml").wantStatus(200)
	if n := r.node.State().Regions.Len(); n != 3 {
		t.Errorf("%d regions after a merge, want 3", n)
	}
	if n := len(decode[api.RegionList](r.call("GET", "/regions", "").wantStatus(200)).Items); n != 3 {
		t.Errorf("the list has %d", n)
	}
}

// TestMassDeletionNeedsForce covers I-04.
func TestMassDeletionNeedsForce(t *testing.T) {
	r := newRig(t)
	var many strings.Builder
	many.WriteString("regions:\n")
	for i := range 12 {
		fmt.Fprintf(&many, "  - {name: r%d}\n", i)
	}

	r.call("PUT", "/config", many.String(), "Content-Type", "application/yaml").wantStatus(200)
	r.call("PUT", "/config", "{}", "Content-Type", "application/yaml").wantProblem(409, "unsafe")
	r.call("PUT", "/config", "", "Content-Type", "application/yaml").wantProblem(422, "invalid")
	r.call("PUT", "/config?force=true", "{}", "Content-Type", "application/yaml").wantStatus(200)
	if n := r.node.State().Regions.Len(); n != 0 {
		t.Errorf("%d regions are left", n)
	}

	d := newLoadedRig(t)
	d.call("DELETE", "/zones/example.com", "").wantProblem(409, "conflict")
}

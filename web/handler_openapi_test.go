package web_test

import (
	"encoding/json"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestOpenAPINeedsNoToken(t *testing.T) {
	r := newRig(t)
	got := r.callRaw("GET", "/api/v1/openapi.json", "").wantStatus(200)
	text, err := os.ReadFile("openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var want, have any
	if err := yaml.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(got.body, &have); err != nil {
		t.Fatal(err)
	}
	if mustJSON(t, want) != mustJSON(t, have) {
		t.Error("web/api/openapi.json is not openapi.yaml any more: go generate ./web/api")
	}

	r.callRaw("POST", "/api/v1/docs", "").wantStatus(401)
	r.call("POST", "/docs", "").wantProblem(405, "method-not-allowed")
}

// The overview lists every operation and schema, links to a page for each, and uses nothing that its CSP forbids.
func TestReferencePage(t *testing.T) {
	r := newRig(t)
	page := r.callRaw("GET", "/api/v1/docs", "").wantStatus(200)
	csp := page.header.Get("Content-Security-Policy")
	if !strings.Contains(csp, "default-src 'none'; style-src 'self'") || strings.Contains(csp, "script") || strings.Contains(csp, "unsafe") {
		t.Errorf("the policy is %q", csp)
	}

	html := string(page.body)
	for _, no := range []string{"<script", "style=", "onclick", "http://fonts", "javascript:"} {
		if strings.Contains(html, no) {
			t.Errorf("the page has %s in it", no)
		}
	}

	if css := r.callRaw("GET", "/api/v1/docs/style.css", "").wantStatus(200); !strings.HasPrefix(css.header.Get("Content-Type"), "text/css") {
		t.Errorf("the style is %v", css.header)
	}

	var doc struct {
		Paths map[string]map[string]struct {
			OperationID string `json:"operationId"`
		}
		Components struct{ Schemas map[string]any }
	}
	if err := json.Unmarshal(operationsOnly(t), &doc); err != nil {
		t.Fatal(err)
	}

	ids := map[string]bool{}
	for _, m := range regexp.MustCompile(` id="([^"]+)"`).FindAllStringSubmatch(html, -1) {
		if ids[m[1]] {
			t.Errorf("two things have the id %s", m[1])
		}
		ids[m[1]] = true
	}

	for path, methods := range doc.Paths {
		for _, op := range methods {
			if op.OperationID != "" && !ids[op.OperationID] {
				t.Errorf("the page has no %s (%s)", op.OperationID, path)
			}
		}
	}

	for name := range doc.Components.Schemas {
		if !ids["schema-"+name] {
			t.Errorf("the page has no schema %s", name)
		}
	}

	for _, m := range regexp.MustCompile(`href="#([^"]+)"`).FindAllStringSubmatch(html, -1) {
		if !ids[m[1]] {
			t.Errorf("a link leads to #%s, which is not there", m[1])
		}
	}

	for _, m := range regexp.MustCompile(` id="([^"]+)"><a href="(docs\?[^"]+)"`).FindAllStringSubmatch(html, -1) {
		delete(ids, m[1])
		r.callRaw("GET", "/api/v1/"+m[2], "").wantStatus(200).mentions(`<article id="` + m[1] + `"`)
	}

	if ids["startDrill"] || ids["schema-Drill"] {
		t.Error("the overview does not link to the pages")
	}
}

func TestReferenceSearch(t *testing.T) {
	r := newRig(t)
	search := func(query string) string {
		_, results, _ := strings.Cut(string(r.callRaw("GET", "/api/v1/docs?q="+url.QueryEscape(query), "").wantStatus(200).body), "<main")
		results, _, _ = strings.Cut(results, "</main>")
		return results
	}

	for query, first := range map[string]string{
		"Start  DRILL": "operation=startDrill", "junit": "operation=getReport", "DrillPlan": "schema=DrillPlan",
		"targetResult": "schema=Drill", "POST /drills/{id}/abort": "operation=abortDrill",
	} {
		if m := regexp.MustCompile(`href="docs\?([^"]+)"`).FindStringSubmatch(search(query)); m == nil || m[1] != first {
			t.Errorf("%q finds %q first, want %s", query, m, first)
		}
	}

	if got := search(`"><script>nothing`); strings.Contains(got, "<script") || !strings.Contains(got, "Nothing contains") {
		t.Errorf("a search without results shows %s", got)
	}

	r.callRaw("GET", "/api/v1/docs?schema=DrillSched", "").wantStatus(200).mentions("No page has that name", "schema=DrillSchedule")
	r.callRaw("GET", "/api/v1/docs?operation=getReport", "").wantStatus(200).mentions("200 application/xml", `id="schema-Report"`)
	r.callRaw("GET", "/api/v1/docs?schema=DrillPlan", "").wantStatus(200).mentions("default 15m")
}

// operationsOnly returns the OpenAPI document without the parameters that paths share, so that paths hold only
// operations.
func operationsOnly(t *testing.T) []byte {
	var doc map[string]any
	if err := json.Unmarshal(api.Document(), &doc); err != nil {
		t.Fatal(err)
	}
	for _, item := range doc["paths"].(map[string]any) {
		delete(item.(map[string]any), "parameters")
	}
	return []byte(mustJSON(t, doc))
}

// TestOpenAPIIsFullyDocumented checks that every schema, field and parameter has a description, and that every object
// schema has a valid example.
func TestOpenAPIIsFullyDocumented(t *testing.T) {
	var doc map[string]any
	if err := json.Unmarshal(api.Document(), &doc); err != nil {
		t.Fatal(err)
	}

	spec, err := loadContract()
	if err != nil {
		t.Fatal(err)
	}

	components := doc["components"].(map[string]any)
	for name, s := range components["schemas"].(map[string]any) {
		schema := s.(map[string]any)
		checkDescriptions(t, name, schema, true)
		examples, _ := schema["examples"].([]any)
		if schema["type"] == "object" && len(examples) == 0 {
			t.Errorf("%s has no example", name)
		}

		for _, v := range examples {
			if err := spec.Components.Schemas[name].Value.VisitJSON(v, openapi3.EnableJSONSchema2020()); err != nil {
				t.Errorf("the example of %s is not one: %v", name, err)
			}
		}
	}

	for name, p := range components["parameters"].(map[string]any) {
		if p := p.(map[string]any); p["description"] == nil || p["example"] == nil {
			t.Errorf("the parameter %s has no description or no example", name)
		}
	}

	for path, item := range spec.Paths.Map() {
		for method, op := range item.Operations() {
			if op.Summary == "" || len(op.Tags) == 0 {
				t.Errorf("%s %s has no summary or no tag", method, path)
			}
			for _, p := range append(op.Parameters, item.Parameters...) {
				if p.Value.Description == "" {
					t.Errorf("%s %s: the parameter %s has no description", method, path, p.Value.Name)
				}
			}
		}
	}
}

// checkDescriptions checks that the fields of schema s have descriptions, and s itself if required is set.
func checkDescriptions(t *testing.T, at string, s map[string]any, required bool) {
	text, _ := s["description"].(string)
	if required && s["$ref"] == nil && strings.TrimSpace(text) == "" {
		t.Errorf("%s has no description", at)
	}

	if fields, ok := s["properties"].(map[string]any); ok {
		for name, f := range fields {
			checkDescriptions(t, at+"."+name, f.(map[string]any), true)
		}
	}

	for _, key := range []string{"oneOf", "allOf", "anyOf"} {
		list, _ := s[key].([]any)
		for _, one := range list {
			checkDescriptions(t, at, one.(map[string]any), false)
		}
	}

	if items, ok := s["items"].(map[string]any); ok {
		checkDescriptions(t, at+"[]", items, false)
	}
}

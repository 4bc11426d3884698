package main

import (
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestWildcardSpelling(t *testing.T) {
	const escaped = `example.com/\052.w.example.com/A`
	r := &managedResource{Resource: tfconfig.Find("record_set")}
	for _, c := range []struct {
		before, after string
		refused       bool
	}{
		{"", escaped, true},
		{"example.com/*.w.example.com/A", escaped, true},
		{escaped, escaped, false},
		{escaped, `example.com/\052.w.example.com/AAAA`, false},
		{"example.com/4.w.example.com/A", escaped, false},
		{"", "example.com/*.w.example.com/A", false},
	} {
		err := r.checkWildcardSpelling(&write{prior: attributesWithID(c.before), planned: attributesWithID(c.after)})
		if (err != nil) != c.refused || (c.refused && !strings.Contains(err.Error(), `write "*.w.example.com"`)) {
			t.Errorf("from %q to %q: the error is %v, want refused = %t", c.before, c.after, err, c.refused)
		}
	}

	r.Resource = tfconfig.Find("service")
	names := typed(tftypes.DynamicPseudoType, []any{"example.com", `\052.example.com`})
	if r.checkWildcardSpelling(&write{planned: attributes{"names": names}}) == nil {
		t.Error("a service's second name is not checked")
	}
}

func TestKeptRecordsImportID(t *testing.T) {
	for _, c := range []struct{ typ, kept, want string }{
		{"CNAME", "A", `app.example.com/A"`},
		{"CNAME", "CNAME", `app.example.com/CNAME"`},
		{"CNAME", "A AAAA", "delete the AAAA records"},
		{"A", "CNAME", `app.example.com/CNAME"`},
		{"AAAA", "A AAAA", `"example.com/app.example.com/AAAA"`},
	} {
		to := nameChange{claim: claim{"app.example.com", c.typ}, by: writeKey{resource: tfconfig.Find("record_set")}, zone: "Example.com."}
		if got := keepRecordsAdvice(to, strings.Fields(c.kept)); !strings.Contains(got, c.want) {
			t.Errorf("from %s to %s: want %q in:\n%s", c.kept, c.typ, c.want, got)
		}
	}
}

func TestDeletionAdvice(t *testing.T) {
	for _, c := range []struct {
		resource, code, want string
		tooEarly             bool
	}{
		{"pool", message.InUse, "leave out -replace", true},
		{"secret", message.InUse, "too early", true},
		{"service", message.NothingToKeep, `last_resort = "all"`, false},
		{"service", message.KeptInSecondary, "", false},
	} {
		resource := tfconfig.Find(c.resource)
		r := &managedResource{Resource: resource, store: storeOf(resource)}
		e := &refusal{deletion: true}
		e.Kind, e.Sentences = "conflict", []api.Sentence{{Code: c.code}}

		if got := r.advice(e); !strings.Contains(got, c.want) || strings.Contains(got, "create_before_destroy = true") != c.tooEarly {
			t.Errorf("the advice for %q is %q", c.code, got)
		}
	}
}

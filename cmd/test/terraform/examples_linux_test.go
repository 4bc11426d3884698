package terraform

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/document"
)

// TestDocsExamples writes each example of the configuration in docs/ as HCL, in the example's own spelling. It must
// apply, then plan empty, and be destroyed.
//
// The examples name hosts and webhooks, so the cluster runs in a network namespace without a route.
func TestDocsExamples(t *testing.T) {
	tier.Long(t, "applies every example in the manual")
	t.Parallel()
	harness.RequireProgram(t, program)
	c := startCluster(t, 3, harness.NewNamespace(t, "tofu"))
	call(c, http.MethodPost, "/tokens", `{"name":"reviewer","role":"editor"}`) // a review rule needs someone to approve
	call(c, http.MethodDelete, "/safety-rules/keep-names", "")                 // it is one of the examples
	s := newStack(t, c)
	type example struct{ page, text string }
	var examples, last []example
	pages := harness.DocFiles(t)
	for _, file := range slices.Sorted(maps.Keys(pages)) {
		for _, m := range regexp.MustCompile("(?ms)^ *```yaml\n(.*?)^ *```").FindAllStringSubmatch(pages[file], -1) {
			if _, err := document.Decode([]byte(m[1]), ""); err != nil {
				continue // a file of another kind; TestDocsExamplesLoad checks that
			} else if strings.Contains(m[1], "reviewRules:") {
				last = append(last, example{file, m[1]})
			} else if strings.Contains(m[1], "signingPolicies:") {
				last = slices.Insert(last, 0, example{file, m[1]})
			} else {
				examples = append(examples, example{file, m[1]})
			}
		}
	}
	if len(examples) < 40 || len(last) == 0 {
		t.Fatalf("only %d examples were found; is the search broken?", len(examples))
	}
	for _, e := range examples {
		t.Run(filepath.Base(e.page), func(t *testing.T) {
			s := &stack{t, c, s.dir, s.ns, s.env}
			s.write(exampleHCL(t, e.text) + `provider "meridian" { no_probe = true }` + "\n") // some have private addresses
			defer s.destroy()
			s.apply()
			s.planIsEmpty()
		})
	}

	t.Run("DS records", func(t *testing.T) {
		s := &stack{t, c, s.dir, s.ns, s.env}
		s.write(`
resource "meridian_zone" "z" {
  name         = "signed.example"
  nameservers  = ["ns1.example.net"]
  ttl          = 1
  soa_ttl      = 1
  negative_ttl = 1
}
resource "meridian_signing_policy" "z" {
  name    = meridian_zone.z.id
  key_ttl = 1
  margin  = "1s"
}
data "meridian_ds_records" "z" { zone = meridian_signing_policy.z.id }
output "ds" { value = join(",", [for r in data.meridian_ds_records.z.records : "${r.key_tag} ${r.algorithm} ${r.digest_type} ${r.digest}"]) }`)

		s.apply()
		harness.Eventually(t, 2*time.Minute, "the zone has a DS record", func() error {
			if status := call(c, http.MethodGet, "/zones/signed.example/dnssec", ""); !strings.Contains(status, `"state":"waiting-for-ds"`) {
				return fmt.Errorf("status: %s", status)
			}
			return nil
		})

		s.apply()
		contains(t, call(c, http.MethodGet, "/zones/signed.example/dnssec", ""), " DS "+s.must("output", "-raw", "ds")+`"`)
		contains(t, s.exits(1, "destroy", "-auto-approve"), "Cannot delete zone signed.example", "zone unsign")
		s.must("state", "rm", "meridian_zone.z")
	})

	var lasting strings.Builder // a signed zone and a review rule cannot simply be destroyed
	for _, e := range last {
		lasting.WriteString(exampleHCL(t, e.text))
		s.write(lasting.String())
		s.apply()
	}
	s.planIsEmpty()
	s.write(lasting.String() + `resource "meridian_pool" "p" { name = "p" }`)
	contains(t, s.applyFails(), "Meridian warns", "Cannot create pool p", "The provider cannot pass a review")
}

// exampleHCL converts an example, and adds the objects that it refers to but does not define.
func exampleHCL(t *testing.T, text string) string {
	var config tfconfig.Object
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		t.Fatal(err)
	}

	config = tfconfig.ObjectOf(config)
	var blocks []tfconfig.Block
	defined := map[tfconfig.Target]bool{}

	add := func(r *tfconfig.Resource, o tfconfig.Object) {
		if key := (tfconfig.Target{Resource: r.Name, ID: r.ID(o)}); !defined[key] {
			defined[key], blocks = true, append(blocks, tfconfig.Block{Resource: r, Object: o})
		}
	}

	for _, r := range tfconfig.Resources() {
		if r.Kind == nil {
			continue
		}

		list, _ := config[r.Kind.List].([]any)
		for _, item := range list {
			o := tfconfig.SplitOwner(item.(tfconfig.Object))
			add(r, o.Object)
			for _, e := range o.Foreign {
				add(tfconfig.Find("endpoint"), e.Object)
			}
		}
	}

	needsRoles := regexp.MustCompile(`role: (primary|replica)|onDrain`).MatchString(text)
	need := func(resource, name string) {
		o := tfconfig.Object{"name": name}
		switch resource {
		case "region":
			o["place"] = tfconfig.Object{"iata": "IAD"}
		case "monitor":
			o["http"] = tfconfig.Object{"roles": tfconfig.Object{"primary": "/primary", "replica": "/replica"}}
		case "pool":
			o["region"] = "us-east"
			o["endpoints"] = []any{tfconfig.Object{"name": "a", "address": fmt.Sprint("198.18.0.", len(blocks))}}
			if needsRoles {
				o["monitor"] = "roles"
			}
		case "service":
			o["steer"] = tfconfig.Object{"pool": "any"}
		case "zone":
			o["nameservers"] = []any{"ns1.example.net"}
			if strings.Count(name, ".") != 1 || defined[tfconfig.Target{Resource: "secondary_zone", ID: name}] {
				return
			}
		case "secret", "tsig_key":
		default:
			return
		}
		add(tfconfig.Find(resource), o)
	}

	for i := 0; i < len(blocks); i++ { // the list grows
		b := blocks[i]
		tfconfig.Walk(b.Object, "", func(key string, leaf any) {
			if name, ok := leaf.(string); ok && b.Resource.Reference(key) != nil {
				need(b.Resource.Reference(key).Name, name)
			} else if ok && key == "hostname" && strings.Contains(text, "resolve: flatten") { // there is no resolver to ask
				labels := strings.Split(name, ".")
				zone := strings.Join(labels[len(labels)-2:], ".")
				need("zone", zone)
				add(tfconfig.Find("record_set"), tfconfig.Object{"zone": zone, "name": name, "type": "A", "ttl": json.Number("60"), "records": []any{fmt.Sprint("198.18.1.", len(blocks))}})
			}
		})

		for _, target := range b.Resource.Targets(b.Object) {
			need(target.Resource, target.ID)
			if target.Resource == "region" {
				endpoint := tfconfig.Object{"name": "a", "address": fmt.Sprint("198.18.2.", len(blocks))}
				add(tfconfig.Find("pool"), tfconfig.Object{"name": "in-" + target.ID, "region": target.ID, "endpoints": []any{endpoint}})
			}
		}
	}

	return regexp.MustCompile(`(?m)^resource "meridian_secret" .*\n`).ReplaceAllString(tfconfig.Write(blocks), "$0  value_wo = \"https://example.com/secret\"\n")
}

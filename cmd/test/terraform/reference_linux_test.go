package terraform

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// TestReferenceExamples applies the examples of the reference pages, and reads them from a second stack. They name other
// hosts, so the cluster runs in a network namespace without a route.
func TestReferenceExamples(t *testing.T) {
	tier.Long(t, "applies the example of every resource")
	t.Parallel()
	harness.RequireProgram(t, program)
	c := startCluster(t, 1, harness.NewNamespace(t, "reference"))
	call(c, http.MethodPost, "/tokens", `{"name":"reviewer","role":"editor"}`) // a review rule needs someone to approve

	examples := harness.ReadRepoFile(t, "cmd/terraform-provider-meridian/examples.tf")
	data := regexp.MustCompile(`(?ms)^data .*^\}\n\nvariable`)
	review := regexp.MustCompile(`(?ms)^resource "meridian_review_rule".*?^\}\n`)
	resources := data.ReplaceAllString(examples, "variable")

	owner := newStack(t, c)
	owner.env = append(owner.env, "TF_VAR_slack_url=https://hooks.example.com/x")
	owner.write(review.ReplaceAllString(resources, ""))
	owner.apply()
	owner.write(resources) // the review rule would hold back the others
	owner.apply()
	owner.planIsEmpty()

	reader := newStack(t, c)
	reader.write(data.FindString(examples) + ` "unused" { default = 0 }
output "read" {
  value = join(" ", concat(
    [data.meridian_zone.main.primary, data.meridian_zone.main.negative_ttl, data.meridian_region.us.place.iata, data.meridian_region.us.provider_name],
    [for e in data.meridian_pool.web.endpoints : e.name],
    [data.meridian_pool.web.owner, data.meridian_service.www.names[0], data.meridian_service.www.steer.template],
  ))
}`)
	contains(t, reader.apply(), `"ns1.example.net 60 IAD aws a b c terraform www.example.com nearest"`)
	reader.planIsEmpty()

	reader.edit(`name = "web"`, `name = "missing"`)
	contains(t, reader.exits(1, "plan"), "there is no pool missing")
}

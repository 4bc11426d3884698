package health

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestSiteRisk(t *testing.T) {
	for layout, want := range map[string]string{
		"a":             "",
		"/ / /":         "",
		"a b c/witness": "",
		"a a b b c":     "",
		"a b c/agent":   "Regions a and b each hold half of the voters: if either is lost, there is no majority: changes",
		"a b b":         "Region b holds 2 of the 3 voters: if b is lost, there is no majority: changes",
		"a a b":         "Add 2 voters outside a",
		"a b":           "Add a voter in another place",
		"a a b c":       "Region a holds 2 of the 4 voters",
		"a a a b/edge":  "no voter is left",
		"a a a a/edge":  "no majority and no nameserver",
		"a b c a/edge":  "",
		"a a b/witness": "no majority and no nameserver",
	} {
		var members []policy.Member
		for field := range strings.FieldsSeq(layout) {
			region, role, _ := strings.Cut(field, "/")
			members = append(members, policy.Member{
				Region: region, Voter: role == "" || role == "witness", Agent: role == "agent", Witness: role == "witness", Edge: role == "edge",
			})
		}

		if risk, ok := SiteRiskOf(members); ok != (want != "") || !strings.Contains(risk.Summary+": "+risk.Effect+risk.Next, want) {
			t.Errorf("%s: got %+v, want %q", layout, risk, want)
		}
	}
}

package assess

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A share that sends some clients to a last resort is reported as a full drain is. It pages only if their usual
// destination has failed.
func TestShareOntoLastResort(t *testing.T) {
	for name, c := range map[string]struct {
		steps   []string
		planned bool
	}{
		"the destination is drained":           {[]string{"drain eu"}, true},
		"one of the target's servers has died": {[]string{"drain eu", "down us"}, true},
		"the destination has died":             {[]string{"down eu"}, false},
	} {
		d := newDeployment(t)
		d.editService("lastResort: {pool: sorry}")
		d.editPool("us", "endpoints: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.11}]")
		d.setVerdicts(policy.Up, "us/b@m")
		d.apply(change.PutControl{Target: "pool/us", Action: policy.Share, Share: new(50)})
		d.do(c.steps...)

		outages := d.assess().SteeringOutages()
		if len(outages) != 1 {
			t.Fatalf("%s: got %d outages, want 1", name, len(outages))
		}

		o := outages[0]
		if o.Code != OnLastResort || o.Planned != c.planned || !strings.Contains(o.Text, "for some of its clients") {
			t.Errorf("%s: got %s, planned: %v (%s); want %s for some clients, planned: %v", name, o.Code, o.Planned, o.Text, OnLastResort, c.planned)
		}
	}
}

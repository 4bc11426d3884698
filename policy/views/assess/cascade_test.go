package assess

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestCascadeSaysWhetherClientsAreSpread(t *testing.T) {
	for resort, want := range map[string]bool{"all": true, "nodata": false} {
		d := newDeployment(t)
		d.editService("steer: {weighted: [{pool: us}, {pool: eu}]}, lastResort: " + resort)
		for _, check := range []string{"us/a@m", "eu/a@m"} {
			d.state.Verdicts.Set(check, policy.Verdict{Check: check, Status: policy.Down, Ramp: 100, PenaltyAt: 1, Relapse: &policy.Relapse{Spread: 1}})
		}

		found := d.findings(Cascading)
		if len(found) != 1 || strings.Contains(found[0].Text, "are spread") != want {
			t.Errorf("with lastResort: %s, got %+v, want one finding that names a spread: %t", resort, found, want)
		}
	}
}

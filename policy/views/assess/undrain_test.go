package assess

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// unplanned names the pools that are down, and the service if it has an outage, where nobody planned that.
func (d *deployment) unplanned() string {
	var list []string
	a := d.assess()
	a.EachPlace(func(p Place) {
		if name, ok := strings.CutPrefix(p.Target, "pool/"); ok && p.Down && !p.Planned {
			list = append(list, name)
		}
	})
	if slices.ContainsFunc(a.Outages(), func(o *Outage) bool { return !o.Planned }) {
		list = append(list, "www")
	}

	if _, impacts := d.tracer.Impacts(a); (len(impacts) == 0) != (len(list) == 0) {
		d.Errorf("%d impacts, but unplanned failures of %v", len(impacts), list)
	}
	return strings.Join(list, " ")
}

// Each script begins with us drained and down. A step is followed by what is then unplanned, if anything.
func TestPlannedFailures(t *testing.T) {
	for name, script := range map[string]string{
		"it recovers":                 "lift us, up us, wait",
		"it stays dead":               "lift us, wait: us",
		"there is no leader":          "lift us, leaderless: us",
		"the drain expires":           "expire, wait: us",
		"clients return gradually":    "ramp us, wait: us",
		"it fails anew":               "lift us, up us, down us: us",
		"another fails":               "lift us, down eu: eu www",
		"the next is drained early":   "lift us, drain eu, wait: us www",
		"nothing works":               "lift us, drain eu, down eu: www, lift eu: www",
		"last resort":                 "drain eu, down eu, lift us, lift eu, up us, up eu",
		"last resort for too long":    "drain eu, down eu, lift us, wait: us www",
		"last resort after a failure": "down eu: eu www",
		"last resort fails":           "drain eu, down eu, down sorry: sorry www, lift us: sorry www",
	} {
		t.Run(name, func(t *testing.T) {
			d := newDeployment(t)
			if strings.HasPrefix(name, "last resort") {
				d.editService("lastResort: {pool: sorry}")
			}

			for line := range strings.SplitSeq("drain us, down us, "+script, ", ") {
				step, want, _ := strings.Cut(line, ": ")
				d.do(step)
				if got := d.unplanned(); got != want {
					t.Errorf("after %s: got %q, want %q", step, got, want)
				}
			}
		})
	}
}

func TestOlderLevelsRecordNoUndrain(t *testing.T) {
	d := newDeployment(t)
	d.state.Feature = feature.Undrains - 1
	d.do("drain us", "down us", "lift us")
	if d.state.Undrains.Len() > 0 {
		t.Error("the state differs from that of an earlier release")
	}
}

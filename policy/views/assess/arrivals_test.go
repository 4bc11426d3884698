package assess

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

func TestDestinationsAreNamedByShare(t *testing.T) {
	d := newDeployment(t)
	d.editService("steer: {failover: [{pool: us}, {weighted: [{pool: eu, weight: 1}, {pool: sorry, weight: 3}]}]}")
	d.do("down us")
	want := []string{"pool sorry", "pool eu"}

	_, causes := d.tracer.Trace(d.assess())
	if got := causes[0].Moved.Names(); !slices.Equal(got, want) {
		t.Errorf("the cause names %q, want %q", got, want)
	}

	var to Arrivals
	d.assess().AddMoves(&to, "pool/us", www)
	if got := to.Names(); !slices.Equal(got, want) {
		t.Errorf("the moves name %q, want %q", got, want)
	}
}

func TestArrivals(t *testing.T) {
	type group = map[snapshot.Site]float64
	ap, eu, us := snapshot.Site{Pool: "a", Region: "ap"}, snapshot.Site{Pool: "e", Region: "eu"}, snapshot.Site{Pool: "u", Region: "us"}

	for name, c := range map[string]struct {
		groups []group
		want   []string
	}{
		"almost none":            {[]group{{ap: 0.0001, eu: 0.2}}, []string{"eu"}},
		"all of a small group":   {[]group{{ap: 0.0001}, {eu: 0.2}}, []string{"eu", "ap"}},
		"groups add up":          {[]group{{ap: 0.3, eu: 0.2}, {eu: 0.2}}, []string{"eu", "ap"}},
		"equal but for rounding": {[]group{{ap: 0.3, eu: 0.1}, {eu: 0.2}}, []string{"ap", "eu"}},
		"unknown shares":         {[]group{{ap: 0, eu: 0}}, []string{"ap", "eu"}},
		"within the region":      {[]group{{us: 0.5, eu: 0.1}}, []string{"pool u", "eu"}},
	} {
		var to Arrivals
		for _, g := range c.groups {
			to.Add(g)
		}

		if got := to.Names("us"); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// detectionTime is how long a monitor takes to detect a silent endpoint.
type detectionTime struct {
	Expected units.Duration `json:"expected"` // while the vantages that vote now keep working
	AtMost   units.Duration `json:"atMost"`   // when some of them are lost too
	// WholeRegion is like AtMost for the last endpoint of a region that fails as a whole, when the limits on extra probes and
	// on verdicts apply. It is 0 if they add nothing.
	WholeRegion units.Duration `json:"wholeRegion,omitempty"`
	// RoundTrips is the most that distance adds to each probe of a server that hangs after accepting its connection.
	RoundTrips units.Duration `json:"roundTrips,omitempty"`
}

// detectionTimeOf returns the detection time of the named monitor at a feature level, or nil if it sends no probes.
// endpoints must hold only that monitor's checks.
func detectionTimeOf(cfg *policy.Config, level int, name string, endpoints []api.EndpointHealth) *detectionTime {
	i := slices.IndexFunc(cfg.Monitors, func(m monitor.Monitor) bool { return m.Name == name })
	if i < 0 || cfg.Monitors[i].Signal != nil {
		return nil
	}

	m := cfg.Monitors[i].AtLevel(level)
	d := &detectionTime{AtMost: m.DetectionTime(1), RoundTrips: m.MaxRoundTripCredit()}
	vantages := 1
	for _, h := range endpoints {
		for _, c := range h.Checks {
			vantages = max(vantages, len(c.Reports))
			voting := 0
			for _, r := range c.Reports {
				if r.Fresh && !r.Abstaining {
					voting++
				}
			}
			d.Expected = max(d.Expected, m.DetectionTime(voting))
		}
	}

	if d.Expected == 0 {
		d.Expected = d.AtMost
	}
	if whole := regionDetectionTime(checksOf(cfg, level), &m, vantages); whole > d.AtMost {
		d.WholeRegion = whole
	}
	return d
}

// checksOf returns the checks of a configuration at a feature level.
func checksOf(cfg *policy.Config, level int) []policy.Check {
	s := policy.NewState()
	s.Feature = level
	for _, m := range cfg.Monitors {
		s.Monitors.Set(m.Name, policy.Object[monitor.Monitor]{Spec: m})
	}
	for _, p := range cfg.Pools {
		s.Pools.Set(p.Name, policy.Object[policy.Pool]{Spec: p})
	}
	for _, t := range cfg.Templates {
		s.Templates.Set(t.Name, policy.Object[policy.Template]{Spec: t})
	}
	for _, svc := range cfg.Services {
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}
	return s.Checks()
}

// regionDetectionTime returns the longest time until all of m's verdicts in a region are down, if the whole region fails.
// The checks of other monitors count too, because they share the limits.
func regionDetectionTime(checks []policy.Check, m *monitor.Monitor, vantages int) (longest units.Duration) {
	type probe struct {
		region string
		key    uint64
		monitor.Sharing
	}
	seen, used := map[probe]bool{}, map[string]bool{}
	verdicts, extraProbes := map[string]int{}, map[string]int{} // by region
	for i, key := range policy.ProbeKeys(checks) {
		c := &checks[i]
		used[c.Region] = used[c.Region] || c.Monitor.Name == m.Name
		verdicts[c.Region]++
		if p := (probe{c.Region, key, c.Monitor.Sharing()}); c.Monitor.Confirm > 0 && !seen[p] {
			seen[p] = true
			extraProbes[c.Region] += c.Monitor.Fall
		}
	}

	unconfirmed := *m // the scheduled probes go on while the extra ones wait
	unconfirmed.Confirm = 0
	for region := range used {
		if used[region] {
			probing := min(m.DetectionTime(1)+health.ExtraProbeDelay(extraProbes[region]), unconfirmed.DetectionTime(1))
			longest = max(longest, probing+health.VerdictDelay(verdicts[region], vantages))
		}
	}
	return longest
}

// print writes the "Detection time" section of meridian describe, or nothing if d is nil.
func (d *detectionTime) print(w io.Writer) {
	if d == nil {
		return
	}
	fmt.Fprintf(w, "\nDetection time\n  up to %s", d.Expected.Brief())
	if d.AtMost > d.Expected {
		fmt.Fprintf(w, " (%s if vantages are lost too)", d.AtMost.Brief())
	}
	fmt.Fprintln(w)
	if d.WholeRegion > 0 {
		fmt.Fprintf(w, "  up to %s if a whole region fails, because extra probes and verdicts are rate-limited\n", d.WholeRegion.Brief())
	}
	if d.RoundTrips > 0 {
		fmt.Fprintf(w, "  longer if a distant server connects and then hangs: round trips add up to %s to each probe\n", d.RoundTrips.Brief())
	}
}

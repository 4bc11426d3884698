package client

import (
	"fmt"
	"io"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// detectionTime is how long a monitor takes to detect a hung endpoint.
type detectionTime struct {
	Expected units.Duration `json:"expected"` // while the vantages that vote now keep working
	AtMost   units.Duration `json:"atMost"`   // when some of them are lost too
}

// detectionTimeOf returns the detection time of object, or nil unless it is a monitor that probes. endpoints must hold
// only that monitor's checks.
func detectionTimeOf(cfg *policy.Config, object string, endpoints []api.EndpointHealth) *detectionTime {
	i := slices.IndexFunc(cfg.Monitors, func(m monitor.Monitor) bool { return object == "monitor/"+m.Name })
	if i < 0 || cfg.Monitors[i].Signal != nil {
		return nil
	}

	m := cfg.Monitors[i].WithDefaults()
	d := &detectionTime{AtMost: m.DetectionTime(1)}
	for _, h := range endpoints {
		for _, c := range h.Checks {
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
	return d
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
}

package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// adviseMonitor warns of what a new monitor would gain with the recommended settings, as meridian plan does. If its
// values are not known yet, the apply gives the advice.
func (r *managedResource) adviseMonitor(w *write, diags *diag.Diagnostics) {
	var m monitor.Monitor
	if r.Name != "monitor" || !w.creates() || !tfconfig.IsKnown(w.object) || tfconfig.Decode(w.object, &m) != nil || m.Signal != nil {
		return
	}

	advice := m.Advice()
	if advice.Settings == nil {
		return
	}

	var lines strings.Builder
	for _, s := range advice.Settings {
		f, value := r.Shape.Field(s.Key), s.Value
		if f.Shape.String {
			value = strconv.Quote(value)
		}
		fmt.Fprintf(&lines, "\n  %s = %s", f.Name, value)
	}

	diags.AddWarning(fmt.Sprintf("Monitor %s lacks recommended settings", m.Name), "The "+advice.Text("these settings")+":\n"+lines.String())
}

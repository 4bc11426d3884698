package web

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// activationWarnings names what restoring a backup lets a cluster do to other systems.
func activationWarnings(state, from *policy.State) (warnings []string) {
	warn := func(names []string, format string) {
		if len(names) > 0 {
			warnings = append(warnings, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}

	foreign := from.Cluster.ID != state.Cluster.ID
	var receivers []string
	for name := range from.Receivers.Refs {
		if foreign || !state.Receivers.Has(name) {
			receivers = append(receivers, name)
		}
	}

	warn(receivers, "the restore activates these receivers, which then get this cluster's pages and notifications: %s")
	if !foreign {
		return warnings
	}

	var databases []string
	for name, o := range from.Pools.Refs {
		if o.Spec.Switchover != nil {
			databases = append(databases, name)
		}
	}
	warn(databases, "a drain in this cluster, also a restored one, switches over the real databases of these pools: %s")

	if plans := drill.ScheduledPlans(from); state.Feature < feature.Bypasses {
		warn(plans, "the backup's scheduled drills (%s) will run here, and call their webhooks; a restore pauses them only after meridian cluster upgrade")
	} else {
		warn(plans, "the backup is from another cluster, so the restore pauses scheduled drills (%s); if this cluster replaces that one, run meridian drill resume")
	}
	return warnings
}

package upgrade

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// off is the value of a monitor's setting that has no default.
const off = "off"

// monitorChanges describes, by monitor, the settings that get another default at a level. Those decide when a verdict
// comes, which no snapshot shows.
func monitorChanges(s *policy.State, level int) map[string][]Change {
	changes := map[string][]Change{}
	for name, o := range s.Monitors.Refs {
		was, is := settingsOf(o.Spec.AtLevel(s.Feature)), settingsOf(o.Spec.AtLevel(level))
		for _, key := range slices.Sorted(maps.Keys(is)) {
			old, ok := was[key]
			if !ok {
				old = off
			}

			if !reflect.DeepEqual(old, is[key]) {
				text := fmt.Sprintf("a monitor gets %s: %v, which can move clients sooner", key, is[key])
				changes[name] = append(changes[name], Change{text, fmt.Sprintf("%s: %v on the monitor", key, old)})
			}
		}
	}
	return changes
}

// settingsOf returns a monitor as it is written in a document.
func settingsOf(m monitor.Monitor) (settings map[string]any) {
	text, _ := json.Marshal(m) // stored monitors always encode
	_ = json.Unmarshal(text, &settings)
	return settings
}

// usedMonitorChanges returns the changes of the monitors that check a service's endpoints, each once.
func (c *comparison) usedMonitorChanges(svc *snapshot.Service) (list []Change) {
	for _, p := range svc.Pools() {
		for i := range p.Members {
			for _, name := range c.was.monitorsOf(p, i) {
				for _, one := range c.monitors[name] {
					if !slices.Contains(list, one) {
						list = append(list, one)
					}
				}
			}
		}
	}
	return list
}

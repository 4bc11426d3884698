package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// documentLevel is like [policy.Config.Feature], but also covers the settings that lower levels refuse as invalid.
func documentLevel(c *policy.Config) int {
	level := c.Feature()
	for i := range c.Monitors {
		if c.Monitors[i].SetsUserAgent() {
			level = max(level, feature.UserAgents)
		}
	}
	return level
}

package nodeconfig

import (
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/dnstap"
	"github.com/meridian-gtm/meridian/cmd/internal/node/telemetry/metrics"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Metrics configures which objects have metrics of their own, and who may read them.
type Metrics = metrics.Config

// Dnstap configures where sampled queries are sent.
type Dnstap = dnstap.Config

func (c *Config) validateTelemetry(p *apierr.Problems) {
	if f := c.LogFormat; f != "" && f != "text" && f != "json" {
		p.Add("/logFormat", "%q is not a log format; use text or json", f)
	}

	if c.Role == RoleAgent && !c.Metrics.IsZero() {
		p.Add("/metrics", "the metrics settings do not apply to an agent: an agent has no tokens, and its metrics name no services or endpoints; remove the \"metrics\" section")
	}

	c.Metrics.Validate(p)
	switch {
	case c.Dnstap == nil:
	case c.Role == RoleAgent:
		p.Add("/dnstap", "an agent does not serve DNS; remove the \"dnstap\" section")
	default:
		c.Dnstap.Validate(p)
	}
}

package web

import (
	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// drillStart returns the change that starts a drill. One without a stored plan needs the role that could store it.
func drillStart(who caller, in api.DrillStart) (change.Body, error) {
	switch {
	case in.Real:
		return failoverStart(in)
	case in.Outage == nil && in.Rto == "" && in.Hold == "":
		return change.StartDrill{Plan: in.Plan, Practice: in.Practice}, nil
	case in.Plan != "":
		return nil, apierr.Errorf(apierr.Invalid, `a stored plan has its own targets and times; send either "plan", or "outage" with "rto" and "hold"`)
	case !policy.RolePermits(who.role, policy.RoleEditor):
		return nil, apierr.Errorf(forbidden, "%s has the role %s, which can start only stored plans; a drill without one needs the role %s (%s)",
			who.name, who.role, policy.RoleEditor, who.roleAdvice(policy.RoleEditor))
	}
	return outageStart(in)
}

// outageStart converts a request for a simulated outage to its change.
func outageStart(in api.DrillStart) (change.StartOutage, error) {
	var p apierr.Problems
	parse := func(name, text string) (d units.Duration) {
		if text != "" && (d.UnmarshalText([]byte(text)) != nil || d <= 0) {
			p.Add("/"+name, "%s must be a positive duration, such as 90s or 5m, not %q", name, text)
		}
		return d
	}

	b := change.StartOutage{RTO: parse("rto", in.Rto), Hold: parse("hold", in.Hold), Practice: in.Practice}
	if in.Outage != nil {
		b.Targets = *in.Outage
	}

	return b, p.Err("the drill is not valid")
}

// PreflightOutage runs the preflight checks of a simulated outage without starting it.
func (s *server) PreflightOutage(c *gin.Context, params api.PreflightOutageParams) {
	var plan policy.DrillPlan
	b, err := outageStart(api.DrillStart{Outage: &params.Outage, Rto: params.Rto})
	if err == nil {
		plan, err = b.Plan(s.cfg.Node.State())
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.writePreflight(c, &plan)
}

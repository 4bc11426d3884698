package web

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// Incidents is a node's record of incidents and availability. Its methods must be safe for concurrent use.
type Incidents interface {
	// List asks every node for its matching incidents, and merges them.
	List(ctx context.Context, params api.ListIncidentsParams) api.IncidentList
	// Find is like List for one ID, and includes the incident's details. Of its reports, it has at most the IDs.
	Find(ctx context.Context, id string) api.IncidentList
	// Availability returns the record of a service over a period that ends now.
	Availability(service string, period time.Duration) (api.Availability, error)
}

// timeline is what a node's [Incidents] has gained since that interface was released.
type timeline interface {
	// AvailabilityBetween is like Availability for any period. It leaves out the part that is yet to come.
	AvailabilityBetween(ctx context.Context, service string, from, to time.Time) (api.Availability, error)
}

// recordsIncidents reports whether the node keeps a record, and responds with an error if it does not.
func (s *server) recordsIncidents(c *gin.Context) bool {
	if s.cfg.Incidents == nil {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "this node keeps no record of incidents or availability"))
	}
	return s.cfg.Incidents != nil
}

// ListIncidents responds with the incidents that match the parameters, newest first.
func (s *server) ListIncidents(c *gin.Context, params api.ListIncidentsParams) {
	if !s.recordsIncidents(c) {
		return
	}

	state := s.cfg.Node.State()
	if err := normalizeIncidentParams(state, &params); err != nil {
		s.writeError(c, err)
		return
	}

	list := s.cfg.Incidents.List(c.Request.Context(), params)
	if params.Service != "" && len(list.Items) == 0 && !state.Services.Has(params.Service) {
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no service %q, and no matching incident names one", params.Service))
		return
	}
	s.writeJSON(c, http.StatusOK, list)
}

// normalizeIncidentParams validates the parameters, and puts them into the form that records use.
func normalizeIncidentParams(state *policy.State, p *api.ListIncidentsParams) (err error) {
	if !p.Until.IsZero() && p.Until.Before(p.Since) {
		return apierr.Errorf(badRequest, `"since" (%s) must be before "until" (%s)`, p.Since.Format(time.RFC3339), p.Until.Format(time.RFC3339))
	}

	code, known := countryCodes()[strings.ToLower(strings.TrimPrefix(p.Country, "country/"))]
	if !known && p.Country != "" {
		return apierr.Errorf(badRequest, "%q is not a country; use its English name or its code, such as BR", p.Country)
	}
	p.Country = code

	if p.Service != "" {
		if p.Service, err = recordedName(state, p.Service); err != nil {
			return err
		}
	}

	p.Limit, err = pageLimit(p.Limit, defaultPageSize)
	return err
}

// recordedName returns the first name of the service that has a name. It accepts unknown names, because records outlive
// services.
func recordedName(state *policy.State, text string) (string, error) {
	name, err := dnszone.ParseName(strings.TrimPrefix(text, "service/"))
	if err != nil {
		return "", apierr.Errorf(badRequest, "invalid service name: %v", err)
	}

	if !state.Services.Has(name.String()) {
		for id, o := range state.Services.Refs {
			if slices.Contains(o.Spec.Owners(), name) {
				return id, nil
			}
		}
	}
	return name.String(), nil
}

// GetIncident responds with an incident and the reports of its failovers.
func (s *server) GetIncident(c *gin.Context, id string) {
	if !s.recordsIncidents(c) {
		return
	}

	found := s.cfg.Incidents.Find(c.Request.Context(), id)
	if len(found.Items) == 0 {
		hint := "list them with: meridian incidents"
		if len(found.Missing) > 0 {
			hint = strings.Join(found.Missing, ", ") + " could not be asked"
		}
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no record of an incident %q; %s", id, hint))
		return
	}

	incident := found.Items[0]
	incident.Missing, incident.Reports = found.Missing, nil
	for _, v := range s.cfg.Node.State().Reports.Refs {
		named := slices.ContainsFunc(found.Items[0].Reports, func(r api.Report) bool { return r.Id == v.ID })
		if named || slices.Contains(v.Incidents, id) {
			incident.Reports = append(incident.Reports, s.renderReport(v, false))
		}
	}
	slices.SortFunc(incident.Reports, func(a, b api.Report) int { return a.At.Decided.Compare(b.At.Decided) })
	s.writeJSON(c, http.StatusOK, incident)
}

// GetAvailability responds with the time that a service spent in each state, and what its failovers cost.
func (s *server) GetAvailability(c *gin.Context, name string, params api.GetAvailabilityParams) {
	if !s.recordsIncidents(c) {
		return
	}

	service, err := recordedName(s.cfg.Node.State(), name)
	if err != nil {
		s.writeError(c, err)
		return
	}

	v, err := s.availability(c.Request.Context(), service, params)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, v)
}

// availability returns a service's availability in the period that the parameters select.
func (s *server) availability(ctx context.Context, service string, params api.GetAvailabilityParams) (none api.Availability, err error) {
	if params.Month == "" {
		var period units.Duration
		err := period.UnmarshalText([]byte(cmp.Or(params.Over, "90d")))
		if err != nil || period < units.Duration(time.Second) || period > policy.HistorySpan {
			return none, apierr.Errorf(badRequest, "the period must be a duration from 1s to 90d, such as 30d, not %q", params.Over)
		}
		return s.cfg.Incidents.Availability(service, time.Duration(period))
	}

	from, err := time.Parse("2006-01", params.Month)
	record, ok := s.cfg.Incidents.(timeline)
	switch {
	case params.Over != "":
		return none, apierr.Errorf(badRequest, `give either "month" or "over", not both`)
	case err != nil:
		return none, apierr.Errorf(badRequest, "write the month as in 2026-01, not %q", params.Month)
	case !ok:
		return none, apierr.Errorf(apierr.NotFound, "this node keeps no record by month")
	}

	v, err := record.AvailabilityBetween(ctx, service, from, from.AddDate(0, 1, 0))
	if err == nil && len(v.Days) == 0 {
		return none, apierr.Errorf(badRequest, "no part of %s is within the last 90 days", params.Month)
	}
	return v, err
}

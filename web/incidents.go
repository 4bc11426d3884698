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
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// Incidents is a node's record of incidents and availability. Its methods must be safe for concurrent use.
type Incidents interface {
	// List asks every node for its matching incidents, and merges them.
	List(ctx context.Context, params api.ListIncidentsParams) api.IncidentList
	// Find is like List for one ID, and includes the incident's effects.
	Find(ctx context.Context, id string) api.IncidentList
	// Availability returns this node's record of a service over a period that ends now.
	Availability(service string, period time.Duration) (api.Availability, error)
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
	for _, v := range s.cfg.Node.State().Reports.Refs {
		if slices.Contains(v.Incidents, id) {
			incident.Reports = append(incident.Reports, s.renderReport(v, false))
		}
	}
	slices.SortFunc(incident.Reports, func(a, b api.Report) int { return a.At.Decided.Compare(b.At.Decided) })
	s.writeJSON(c, http.StatusOK, incident)
}

// GetAvailability responds with the time that a service spent in each state, as this node recorded it.
func (s *server) GetAvailability(c *gin.Context, name string, params api.GetAvailabilityParams) {
	if !s.recordsIncidents(c) {
		return
	}

	var period units.Duration
	err := period.UnmarshalText([]byte(cmp.Or(params.Over, "90d")))
	if err != nil || period < units.Duration(time.Second) || period > policy.HistorySpan {
		s.writeError(c, apierr.Errorf(badRequest, "the period must be a duration from 1s to 90d, such as 30d, not %q", params.Over))
		return
	}

	service, err := recordedName(s.cfg.Node.State(), name)
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.yield(c)
	v, err := s.cfg.Incidents.Availability(service, time.Duration(period))
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, v)
}

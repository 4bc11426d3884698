package web

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// ListSecondaryStatus responds with the status of all secondary zones, catalogs and catalog members.
func (s *server) ListSecondaryStatus(c *gin.Context) {
	state := s.cfg.Node.State()
	view := s.newSecondaryView(state)
	list := api.SecondaryStatusList{Items: []api.SecondaryStatus{}}
	for _, f := range state.Fetched.Refs {
		list.Items = append(list.Items, view.status(f))
	}
	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// GetSecondaryStatus responds with the status of one secondary zone or catalog.
func (s *server) GetSecondaryStatus(c *gin.Context, _ string) {
	name, ok := s.secondaryName(c)
	if !ok {
		return
	}

	state := s.cfg.Node.State()
	f := state.Fetched.Ref(name.Key())
	if f == nil {
		s.writeError(c, change.NoSecondary(name))
		return
	}

	setVersionHeaders(c, state, state.Revision)
	status := s.newSecondaryView(state).status(f)
	if z, ok := state.Zones.Get(name.Key()); ok {
		status.Unanswered = computedRecordWarnings(state, z)
	}
	s.writeJSON(c, http.StatusOK, status)
}

// RefreshSecondaryZone asks the leader to check the primaries now.
func (s *server) RefreshSecondaryZone(c *gin.Context, _ string, params api.RefreshSecondaryZoneParams) {
	s.proposeSecondaryChange(c, params.IdempotencyKey, func(zone dnszone.Name) change.Body { return change.RefreshZone{Zone: zone, Full: params.Full} })
}

// ApproveCatalog approves the removal of the zones that a catalog has dropped.
func (s *server) ApproveCatalog(c *gin.Context, _ string, params api.ApproveCatalogParams) {
	s.proposeSecondaryChange(c, params.IdempotencyKey, func(zone dnszone.Name) change.Body {
		return change.ApproveCatalog{Catalog: zone, Serial: params.Serial, Keep: params.Keep}
	})
}

// AdmitCatalogMember approves a new member that lies below another zone.
func (s *server) AdmitCatalogMember(c *gin.Context, _, _ string, params api.AdmitCatalogMemberParams) {
	member, err := dnszone.ParseName(c.Param("member"))
	if err != nil {
		s.writeError(c, apierr.Errorf(apierr.Invalid, "the parameter \"member\" must be the name of a zone: %v", err))
		return
	}
	s.proposeSecondaryChange(c, params.IdempotencyKey, func(zone dnszone.Name) change.Body { return change.AdmitMember{Catalog: zone, Zone: member} })
}

// RemoveSecondaryZone deletes a secondary zone with its records.
func (s *server) RemoveSecondaryZone(c *gin.Context, _ string, params api.RemoveSecondaryZoneParams) {
	s.proposeSecondaryChange(c, params.IdempotencyKey, func(zone dnszone.Name) change.Body { return change.RemoveSecondary{Zone: zone} })
}

// secondaryName parses the zone name in the path of a /secondary-zones route. On failure it responds with 400.
func (s *server) secondaryName(c *gin.Context) (dnszone.Name, bool) {
	c.AddParam("zone", c.Param("name"))
	return s.apexFromPath(c)
}

// proposeSecondaryChange proposes the change that body returns for the zone in the path, and responds.
func (s *server) proposeSecondaryChange(c *gin.Context, key string, body func(dnszone.Name) change.Body) {
	name, ok := s.secondaryName(c)
	if !ok {
		return
	}

	s.proposeBody(c, "", key, nil, body(name))
}

// secondaryView holds the per-zone details that need a pass over the whole state, so that a list computes them only
// once.
type secondaryView struct {
	state   *policy.State
	served  *policy.State // the state of the snapshot that this node is serving
	hidden  map[dnszone.Name][]api.HiddenRRset
	members map[dnszone.Name]int
	held    map[dnszone.Name][]string
	cuts    map[dnszone.Name][]impact.Override
	now     time.Time

	unsteered map[dnszone.Name][]string
}

// newSecondaryView indexes the hidden RRsets and the catalog members of state by zone.
func (s *server) newSecondaryView(state *policy.State) secondaryView {
	v := secondaryView{state, state, map[dnszone.Name][]api.HiddenRRset{}, map[dnszone.Name]int{}, map[dnszone.Name][]string{}, impact.HiddenByPrimaries(state), s.cfg.SigningTime(), nil}
	if snap, err := s.cfg.Node.Snapshot(); err == nil {
		v.served, v.unsteered = snap.State, snap.UnsteeredWarnings()
	}

	for _, h := range state.HiddenRRsets() {
		v.hidden[h.Zone] = append(v.hidden[h.Zone], api.HiddenRRset{Name: h.Name.String(), Type: zonefile.TypeString(h.Type), Service: h.Service})
	}

	for _, f := range state.Fetched.Refs {
		v.members[f.Catalog]++
		if f.Held {
			v.held[f.Catalog] = append(v.held[f.Catalog], f.Zone.String())
		}
	}
	return v
}

// status returns the API form of a secondary zone's status.
func (v secondaryView) status(f *policy.SecondaryZoneState) api.SecondaryStatus {
	out := api.SecondaryStatus{
		Name: f.Zone.String(), State: v.stateName(f), Pending: f.Pending, Problem: f.Problem, Code: f.Why.GetCode(), FailingSince: clockTime(f.Failing),
		TransferredAt: clockTime(f.Transferred), RefreshedAt: clockTime(f.Refreshed), Hidden: v.hidden[f.Zone],
		Catalog: v.state.IsCatalog(f.Zone), Members: v.members[f.Zone], Hold: f.Hold, Held: v.held[f.Zone],
		MoreAwaiting: f.MoreAwaiting, Overridden: impact.Warnings(v.cuts[f.Zone]), Unsteered: v.unsteered[f.Zone],
	}

	for _, m := range f.Awaiting {
		out.Awaiting = append(out.Awaiting, m.Zone.String())
	}

	if f.Catalog != "" {
		out.MemberOf = f.Catalog.String()
	}

	for _, name := range f.Skipped {
		out.Skipped = append(out.Skipped, name.String())
	}

	if f.Last == nil {
		return out
	}

	out.Serial = f.Last.Serial
	out.Primary = f.Last.Primary
	out.Incremental = f.Last.Incremental

	if v.state.SecondaryZoneExpired(f, f.Expires()) {
		out.ExpiresAt = clockTime(f.Expires())
	}

	if z, ok := v.state.Zones.Get(f.Zone.Key()); ok {
		served, ok := v.served.Zones.Get(f.Zone.Key())
		out.Pending = out.Pending || !ok || served.Rev < z.Rev
		out.Records = z.Records
		if v.state.Presigned(z) {
			out.SignaturesExpireAt = time.Unix(f.Last.SignaturesExpire, 0).UTC()
		}
	}
	return out
}

// stateName returns "expired", "bogus", "held", "failing", "loading" or "current" for a secondary zone.
func (v secondaryView) stateName(f *policy.SecondaryZoneState) string {
	switch served, _ := v.served.Fetched.Get(f.Zone.Key()); {
	case served.Expired:
		return "expired"
	case edition.ExpiredSignatures(v.state, f, v.now) != "":
		return "bogus"
	case f.Held || f.Hold != "" || (len(f.Awaiting) > 0 && f.Problem == ""):
		return "held"
	case f.Problem != "":
		return "failing"
	case f.Last == nil:
		return "loading"
	}

	return "current"
}

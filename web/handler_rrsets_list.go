package web

import (
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// rrsetPager collects one page of a zone's RRsets. The page limits bound its work, however large the zone is.
type rrsetPager struct {
	name      dnszone.Name // owner filter; empty for all
	typ       uint16       // type filter; 0 for all
	after     dnszone.Name // with afterType, the last RRset visited; empty at the start
	afterType uint16
	limit     int

	page      api.RRsetPage
	visited   int
	textBytes int
	err       error
}

func (s *server) ListRRsets(c *gin.Context, _ string, params api.ListRRsetsParams) {
	apex, ok := s.apexFromPath(c)
	if !ok {
		return
	}

	p, err := newRRsetPager(apex, c, params)
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	z := s.zoneFromPath(c, state)
	if z == nil {
		return
	}

	start := p.after
	if start == "" {
		start = z.Name
	}
	if p.name != "" && p.name.Key() > start.Key() {
		start = p.name
	}

	z.SetsFrom(start, p.visit)
	if p.err != nil {
		s.writeError(c, p.err)
		return
	}

	setVersionHeaders(c, state, z.Rev)
	s.writeJSON(c, http.StatusOK, p.page)
}

func newRRsetPager(apex dnszone.Name, c *gin.Context, params api.ListRRsetsParams) (*rrsetPager, error) {
	limit, err := pageLimit(params.Limit, defaultPageSize)
	if err != nil {
		return nil, err
	}

	p := &rrsetPager{limit: limit, page: api.RRsetPage{Items: []api.RRset{}}}
	if params.Name != "" {
		if p.name, err = parseOwnerName(apex, params.Name); err != nil {
			return nil, apierr.Errorf(badRequest, "name: %v", err)
		}
	}

	if params.Type != "" {
		if p.typ, err = zonefile.ParseType(params.Type); err != nil {
			return nil, apierr.Errorf(badRequest, "type: %v", err)
		}
	}

	if params.After != "" {
		owner, typ, found := strings.CutLast(params.After, "/")
		if p.after, err = parseOwnerName(apex, owner); err == nil {
			p.afterType, err = zonefile.ParseType(typ)
		}
		if !found || err != nil {
			return nil, apierr.Errorf(badRequest, `the parameter "after" must be the value of the field "next" in the previous page of results, such as mail.example.com./MX, not %q`, params.After)
		}
	}

	return p, nil
}

// visit adds an RRset to the page if it matches the filters, and reports whether the walk should continue.
func (p *rrsetPager) visit(name dnszone.Name, set dnszone.RRset) bool {
	switch {
	case name == p.after && set.Type <= p.afterType:
		return true
	case p.name != "" && name != p.name:
		return false // names are sorted, so no later one matches
	}

	wanted := p.typ == 0 || set.Type == p.typ
	if p.visited == maxPageWalk || (wanted && (len(p.page.Items) == p.limit || p.textBytes >= maxPageText)) {
		p.page.Next = p.after.FQDN() + "/" + zonefile.TypeString(p.afterType)
		return false
	}

	p.after, p.afterType = name, set.Type
	p.visited++
	if !wanted {
		return true
	}

	rr, err := renderRRset(name, set)
	if err != nil {
		p.err = err
		return false
	}

	for _, text := range rr.Records {
		p.textBytes += len(text)
	}

	p.page.Items = append(p.page.Items, rr)
	return true
}

package web

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxRRsetBody = 1 << 20 // bytes in a body with one RRset

	maxPageText = 1 << 20 // bytes of records after which a page ends
	maxPageWalk = 20_000  // RRsets visited for one page, when few match the type filter
)

// renderRRset converts an RRset to its API form, with records in presentation format.
func renderRRset(name dnszone.Name, set dnszone.RRset) (api.RRset, error) {
	rr := api.RRset{Name: name.FQDN(), Type: zonefile.TypeString(set.Type), Ttl: set.TTL, Records: make([]string, 0, len(set.Data))}
	for _, d := range set.Data {
		text, err := zonefile.FormatRData(set.Type, d)
		if err != nil {
			return rr, err
		}
		rr.Records = append(rr.Records, text)
	}
	return rr, nil
}

// parseRData parses the RDATA of each record, and adds errors to p under the pointer at + "/records".
func parseRData(at string, typ uint16, texts []string, p *apierr.Problems) (data [][]byte) {
	if len(texts) == 0 {
		p.Add(at+"/records", "the RRset has no records")
	}

	for j, text := range texts {
		d, err := zonefile.ParseValue(typ, text)
		if err != nil {
			p.Append(apierr.Problem{
				Pointer:  fmt.Sprintf("%s/records/%d", at, j),
				Message:  strings.ReplaceAll(err.Error(), "\n", "; "),
				Sentence: apierr.SentenceOf(err),
			})
		}
		data = append(data, d)
	}
	return data
}

// checkLengths checks the lengths and content of the records that an update adds. Invalid records that a zone already has can
// still be deleted.
func checkLengths(at string, u change.Update, p *apierr.Problems) {
	if u.Op != change.Add && u.Op != change.Replace {
		return
	}
	for i, data := range u.Data {
		if err := zonefile.CheckRData(u.Type, data); err != nil && data != nil { // nil: parseRData has reported it
			p.Add(fmt.Sprintf("%s/records/%d", at, i), "bad %s record: %v", zonefile.TypeString(u.Type), err)
		}
	}
}

// checkTTL adds a problem to p if ttl exceeds dnszone.MaxTTL.
func checkTTL(at string, ttl uint32, p *apierr.Problems) {
	if ttl > dnszone.MaxTTL {
		p.Add(at+"/ttl", "TTL %d is over the limit of %d", ttl, dnszone.MaxTTL)
	}
}

// parseOwnerName parses a name that must be within the zone apex. "@" is the apex, and other names are absolute.
func parseOwnerName(apex dnszone.Name, text string) (dnszone.Name, error) {
	if text == "@" {
		return apex, nil
	}
	n, err := dnszone.ParseName(text)
	if err == nil && !n.Under(apex) {
		err = fmt.Errorf("%s is not in the zone %s; use the full name (the final dot is optional), or @ for the apex", n, apex)
	}
	return n, err
}

// rrsetFromPath parses the zone, owner and type in the request's path. On failure it responds with 400.
func (s *server) rrsetFromPath(c *gin.Context) (apex, name dnszone.Name, typ uint16, ok bool) {
	if apex, ok = s.apexFromPath(c); !ok {
		return
	}

	name, err := parseOwnerName(apex, c.Param("name"))
	if err == nil {
		typ, err = zonefile.ParseType(c.Param("type"))
	}
	if err == nil {
		err = zonefile.CheckStorable(typ)
	}
	if err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "the path does not name an RRset: %v", err))
	}

	return apex, name, typ, err == nil
}

// findRRset returns a zone and one of its RRsets. Either may be nil.
func findRRset(state *policy.State, apex, name dnszone.Name, typ uint16) (*dnszone.Zone, *dnszone.RRset) {
	z, ok := state.Zones.Get(apex.Key())
	if !ok {
		return nil, nil
	}
	if o := z.Owner(name); o != nil {
		return z, o.Find(typ)
	}
	return z, nil
}

func errNoRRset(apex, name dnszone.Name, typ uint16) error {
	return apierr.Errorf(apierr.NotFound, "%s has no %s records in the zone %s", name, zonefile.TypeString(typ), apex)
}

func (s *server) GetRRset(c *gin.Context, _, _, _ string) {
	apex, name, typ, ok := s.rrsetFromPath(c)
	if !ok {
		return
	}

	state := s.cfg.Node.State()
	z, set := findRRset(state, apex, name, typ)
	switch {
	case z == nil:
		s.writeError(c, errNoZone(apex))
		return
	case set == nil:
		s.writeError(c, errNoRRset(apex, name, typ))
		return
	}

	rr, err := renderRRset(name, *set)
	if err != nil {
		s.writeError(c, err)
		return
	}

	setVersionHeaders(c, state, z.Rev)
	s.writeJSON(c, http.StatusOK, rr)
}

// rrsetWrite is the body of a PUT of one RRset. Unlike api.RRsetWrite, it distinguishes a missing TTL from 0.
type rrsetWrite struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`
	TTL     *uint32  `json:"ttl"`
	Records []string `json:"records"`
}

func (s *server) PutRRset(c *gin.Context, _, _, _ string, params api.PutRRsetParams) {
	apex, name, typ, ok := s.rrsetFromPath(c)
	if !ok {
		return
	}

	var in rrsetWrite
	data, err := readJSON(c, maxRRsetBody, &in)
	if err != nil {
		s.writeError(c, err)
		return
	}

	var p apierr.Problems
	if n, err := parseOwnerName(apex, in.Name); in.Name != "" && (err != nil || n != name) {
		p.Add("/name", "the path names %s, but the body names %s; use the same name and type in both", name.FQDN(), in.Name)
	}
	if t, err := zonefile.ParseType(in.Type); in.Type != "" && (err != nil || t != typ) {
		p.Add("/type", "the path names %s, but the body names %s; use the same name and type in both", zonefile.TypeString(typ), in.Type)
	}

	u := change.Update{Op: change.Replace, Name: name, Type: typ}
	if in.TTL == nil {
		p.Add("/ttl", "the TTL is missing; give it in seconds")
	} else {
		u.TTL = *in.TTL
		checkTTL("", u.TTL, &p)
	}

	p = append(p, apierr.Collect(func(p *apierr.Problems) {
		u.Data = parseRData("", typ, in.Records, p)
		checkLengths("", u, p)
	})...)
	if err := document.Locate(data, "", p.Err("the RRset is not valid")); err != nil {
		s.writeError(c, err)
		return
	}

	status := http.StatusOK
	if _, set := findRRset(s.cfg.Node.State(), apex, name, typ); set == nil {
		status = http.StatusCreated
	}
	s.editRRset(c, status, params.IfMatch, params.IdempotencyKey, sha256Sum(data), change.EditZone{Zone: apex, Updates: []change.Update{u}})
}

func (s *server) DeleteRRset(c *gin.Context, _, _, _ string, params api.DeleteRRsetParams) {
	apex, name, typ, ok := s.rrsetFromPath(c)
	if !ok {
		return
	}
	s.editRRset(c, http.StatusOK, params.IfMatch, params.IdempotencyKey, nil, change.EditZone{
		Zone: apex, Prerequisites: []change.Prerequisite{{Require: change.RRsetExists, Name: name, Type: typ}},
		Updates: []change.Update{{Op: change.DeleteRRset, Name: name, Type: typ}},
	})
}

// editRRset proposes an edit of one RRset and responds. It removes the "/updates/0" prefix from the pointers of errors.
func (s *server) editRRset(c *gin.Context, status int, ifMatch, key string, content []byte, edit change.EditZone) {
	ch, err := s.newChange(c, ifMatch, key, content)
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = edit
	before := s.cfg.Node.State()
	out, err := s.propose(c, ch)
	u := edit.Updates[0]

	if refusal, ok := errors.AsType[*apierr.Error](err); ok {
		moved := *refusal
		moved.Problems = nil
		for _, p := range refusal.Problems {
			if strings.HasPrefix(p.Pointer, "/prerequisites/") {
				s.writeError(c, errNoRRset(edit.Zone, u.Name, u.Type))
				return
			}
			p.Pointer = strings.TrimPrefix(p.Pointer, "/updates/0")
			moved.Problems = append(moved.Problems, p)
		}
		err = &moved
	}

	if err != nil {
		s.writeError(c, err)
		return
	}

	r := s.awaitPublication(c, out)
	r.Warnings = append(r.Warnings, impact.ReducedNames(before, s.cfg.Node.State())...)
	r.Warnings = append(r.Warnings, s.editWarnings(edit)...)
	s.writeJSON(c, status, r)
}

// editWarnings returns warnings about probable mistakes at the names that an edit touched.
func (s *server) editWarnings(edit change.EditZone) []string {
	state := s.cfg.Node.State()
	z, ok := state.Zones.Get(edit.Zone.Key())
	if !ok {
		return nil
	}

	var names []dnszone.Name
	seen := map[dnszone.Name]bool{}
	touched := dnszone.New(z.Name) // only the edited names, since HintWarnings scans a whole zone
	for _, u := range edit.Updates {
		if seen[u.Name] {
			continue
		}
		seen[u.Name] = true
		names = append(names, u.Name)
		if o := z.Owner(u.Name); o != nil {
			touched.Owners.Set(u.Name.Key(), o)
		}
	}

	list := append(s.withoutSteeredTargets(zonefile.Warnings(z, names...), touched), snapshot.HintWarnings(state, touched)...)
	if seen[z.Name] {
		list = append(list, s.nameserverCycleWarnings(z.Name)...)
	}
	return signedEditWarnings(state, edit, list)
}

// withoutSteeredTargets removes the warnings that a target of the records in z has no address, if a service gives it
// one. z may be nil.
func (s *server) withoutSteeredTargets(warnings []string, z *dnszone.Zone) []string {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil || z == nil {
		return warnings
	}
	return zonefile.WithoutSteeredTargets(warnings, z, snap.SteersAddresses)
}

// nameserverCycleWarnings warns if a zone's nameservers depend on each other in a cycle through zones served here
// (I-22).
func (s *server) nameserverCycleWarnings(apex dnszone.Name) []string {
	state := s.cfg.Node.State()
	z, ok := state.Zones.Get(apex.Key())
	if !ok {
		return nil
	}
	if w := zonefile.CycleWarning(z, state.ZoneFor); w != "" {
		return []string{w}
	}
	return nil
}

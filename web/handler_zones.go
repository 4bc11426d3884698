package web

import (
	"bufio"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxZoneFile limits the size of a zone file, in bytes. A zone in JSON is limited by maxObjectBody.
const maxZoneFile = zonefile.DefaultBytes

func (s *server) ListZones(c *gin.Context) {
	state := s.cfg.Node.State()
	list := api.ZoneList{Items: []api.ZoneSummary{}}
	for _, z := range state.Zones.All {
		item := api.ZoneSummary{Name: z.Name.String(), Revision: z.Rev, Records: z.Records, Secondary: state.Fetched.Has(z.Name.Key()), Serial: new(state.ServedSerial(z))}
		if item.Secondary || state.SigningOf(z.Name.Key()) != nil { // scripts take its absence to mean a plain zone
			item.Dnssec = signingState(state, z)
		}
		list.Items = append(list.Items, item)
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, list)
}

// apexFromPath parses the zone name in the request's path. On failure it responds with 400.
func (s *server) apexFromPath(c *gin.Context) (dnszone.Name, bool) {
	n, err := dnszone.ParseName(c.Param("zone"))
	if err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "the path does not name a zone: %v", err))
	}
	return n, err == nil
}

// GetZone responds with a whole zone, as JSON or as a zone file.
func (s *server) GetZone(c *gin.Context, _ string) {
	media, ok := s.negotiate(c, mediaJSON, mediaZone)
	if !ok {
		return
	}

	state := s.cfg.Node.State()
	z := s.zoneFromPath(c, state)
	if z == nil {
		return
	}

	setVersionHeaders(c, state, z.Rev)
	write := writeZoneJSON
	if media == mediaZone {
		write = zonefile.Write
	}
	s.streamZone(c, media, edition.WithServedSerial(state, z), write)
}

// streamZone responds with a zone, which write encodes as it is sent.
func (s *server) streamZone(c *gin.Context, media string, z *dnszone.Zone, write func(io.Writer, *dnszone.Zone) error) {
	c.Header("Content-Type", media)
	c.Status(http.StatusOK)
	w := bufio.NewWriterSize(c.Writer, 64<<10)

	err := write(w, z)
	if err == nil {
		err = w.Flush()
	}

	switch {
	case err != nil && !c.Writer.Written():
		s.writeError(c, err)
	case err != nil:
		s.cfg.Log.Debug("zone download was interrupted", "zone", z.Name.String(), "error", err)
		panic(http.ErrAbortHandler) // a truncated zone must not look complete
	}
}

// zoneFromPath returns the zone that the path names. If there is none, it responds with an error and returns nil.
func (s *server) zoneFromPath(c *gin.Context, state *policy.State) *dnszone.Zone {
	apex, ok := s.apexFromPath(c)
	if !ok {
		return nil
	}
	z, ok := state.Zones.Get(apex.Key())
	if !ok {
		s.writeError(c, errNoZone(apex))
	}
	return z
}

func errNoZone(apex dnszone.Name) error {
	return apierr.Errorf(apierr.NotFound, "there is no zone %s; see meridian zone list", apex).
		WithSentence(message.UnknownZone, apex)
}

// writeZoneJSON writes z as an api.Zone, one RRset at a time.
func writeZoneJSON(w io.Writer, z *dnszone.Zone) error {
	fmt.Fprintf(w, "{\n  \"name\": %s,\n  \"revision\": %d,\n  \"records\": %d,\n  \"rrsets\": [", compactJSON(z.Name.String()), z.Rev, z.Records)
	comma := ""
	for name, set := range z.Sets {
		rr, err := renderRRset(name, set)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(w, "%s\n    %s", comma, compactJSON(rr)); err != nil {
			return err
		}
		comma = ","
	}

	_, err := io.WriteString(w, "\n  ]\n}\n")
	return err
}

// PutZone creates or replaces a whole zone, from JSON or a zone file.
func (s *server) PutZone(c *gin.Context, _ string, params api.PutZoneParams) {
	apex, ok := s.apexFromPath(c)
	if !ok {
		return
	}

	media, err := contentType(c.Request, mediaZone, mediaJSON)
	var z *dnszone.Zone
	var warnings []apierr.Problem
	var content []byte
	switch {
	case err != nil:
	case media == mediaJSON:
		z, warnings, content, err = readZoneJSON(c, apex)
	default:
		z, warnings, content, err = readZoneText(c, apex)
	}

	if err == nil && z.Name != apex {
		err = apierr.Errorf(apierr.Invalid, "the path names zone %s, but the file contains %s; use the same zone in both", apex, z.Name)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch, err := s.newChange(c, params.IfMatch, params.IdempotencyKey, content)
	if err != nil {
		s.writeError(c, err)
		return
	}

	status, before := http.StatusOK, s.cfg.Node.State()
	if !before.Zones.Has(apex.Key()) {
		status = http.StatusCreated
	}

	ch.Body = change.PutZone{Zone: z}
	out, ok := s.proposeOrAbort(c, ch)
	if !ok {
		return
	}

	r := s.awaitPublication(c, out)
	r.Warnings = append(r.Warnings, impact.ReducedNames(before, s.cfg.Node.State())...)
	r.Warnings = append(r.Warnings, s.danglingWarnings(before)...)
	r.Warnings = append(r.Warnings, s.withoutSteeredTargets(zonePutWarnings(before, z, warnings), z)...)
	r.Warnings = append(r.Warnings, foreignNameserverWarnings(s.cfg.Node.State(), z)...)
	r.Warnings = append(r.Warnings, snapshot.HintWarnings(s.cfg.Node.State(), z)...)
	r.Warnings = append(r.Warnings, s.nameserverCycleWarnings(apex)...)
	s.writeJSON(c, status, r)
}

// danglingWarnings warns of the records that have been left pointing at nothing since an earlier state.
func (s *server) danglingWarnings(before *policy.State) []string {
	_, dangling := change.LossWarnings(before, s.cfg.Node.State())
	return dangling
}

// readZoneText parses a zone file as the body arrives. It also returns the body's hash.
func readZoneText(c *gin.Context, apex dnszone.Name) (z *dnszone.Zone, warnings []apierr.Problem, content []byte, err error) {
	h := sha256.New()
	body := &errorKeeper{r: io.TeeReader(http.MaxBytesReader(c.Writer, c.Request.Body, maxZoneFile), h)}
	z, warnings, err = zonefile.Parse(body, apex, "", zonefile.Limits{Bytes: maxZoneFile, Tally: newTally(c)})
	if body.err != nil { // the read error is more precise than the resulting parse error
		var large *http.MaxBytesError
		if err = body.err; !errors.As(err, &large) {
			err = apierr.Errorf(badRequest, "the request body is incomplete: %v", err)
		}
	}
	return z, warnings, h.Sum(nil), err
}

// readZoneJSON parses an api.ZoneWrite, and returns the zone, its warnings and the body's hash.
func readZoneJSON(c *gin.Context, apex dnszone.Name) (*dnszone.Zone, []apierr.Problem, []byte, error) {
	var in api.ZoneWrite
	data, err := readJSON(c, maxObjectBody, &in)
	if err != nil {
		return nil, nil, nil, err
	}

	var z *dnszone.Zone
	var warnings []apierr.Problem
	p := apierr.Collect(func(p *apierr.Problems) {
		if n, err := dnszone.ParseName(in.Name); in.Name != "" && (err != nil || n != apex) {
			p.Add("/name", "the path names zone %s, but the body names %s; use the same zone in both", apex, in.Name)
		}
		z, warnings = buildZone("", apex, in.Rrsets, newTally(c), p)
	})
	return z, warnings, sha256Sum(data), document.Locate(data, "", p.Err("the zone is not valid"))
}

// newTally returns a tally that applies the zone file limits to a whole request, and charges records to its memory
// budget.
func newTally(c *gin.Context) *zonefile.Tally { return &zonefile.Tally{Charge: budgetOf(c).charge} }

// chargeRecords charges for records that were sent as JSON, and reports whether they fit.
func chargeRecords(at string, tally *zonefile.Tally, owner dnszone.Name, records [][]byte, p *apierr.Problems) bool {
	for _, data := range records {
		if err := tally.Add(owner, len(data)); err != nil {
			p.Add(at, "%v", err)
			return false
		}
	}
	return true
}

// buildZone builds and validates a zone from RRsets. It adds errors to p and returns the warnings. at is the JSON
// pointer to the object that holds the RRsets.
func buildZone(at string, apex dnszone.Name, sets []api.RRset, tally *zonefile.Tally, p *apierr.Problems) (*dnszone.Zone, []apierr.Problem) {
	before := len(*p)
	z := dnszone.New(apex)
	seen := map[string]bool{}
	for i, rr := range sets {
		at := fmt.Sprintf("%s/rrsets/%d", at, i)
		name, set := parseRRset(at, rr, p)
		if !chargeRecords(at, tally, name, set.Data, p) {
			return z, nil
		}

		for j, data := range set.Data {
			if err := zonefile.CheckContent(set.Type, data); err != nil && data != nil { // nil: parseRRset has reported it
				p.Add(fmt.Sprintf("%s/records/%d", at, j), "bad %s record: %v", rr.Type, err)
			}
		}

		key := fmt.Sprintf("%s %d", name, set.Type)
		if seen[key] {
			p.Add(at, "the %s records of %s appear twice; combine them into one RRset", rr.Type, rr.Name)
		} else if name != "" {
			if err := z.Set(name, set); err != nil {
				p.Add(at+"/name", "%v", err)
			}
		}
		seen[key] = true
	}

	if z.Records > zonefile.DefaultRecords {
		p.Add(at+"/rrsets", "the zone has too many records (%d); the limit is %d", z.Records, zonefile.DefaultRecords)
	}

	problems, warnings := zonefile.Check(z)
	if len(*p) == before {
		for _, m := range problems {
			m.Pointer = at + m.Pointer
			p.Append(m)
		}
	}
	return z, warnings
}

// parseRRset parses one RRset. If it is invalid, parseRRset adds errors to p and returns an empty name.
func parseRRset(at string, rr api.RRset, p *apierr.Problems) (dnszone.Name, dnszone.RRset) {
	before := len(*p)
	name, err := dnszone.ParseName(rr.Name)
	if err != nil {
		p.Add(at+"/name", "%v", err)
	}

	set := dnszone.RRset{TTL: rr.Ttl}
	if set.Type, err = zonefile.ParseType(rr.Type); err != nil {
		p.Add(at+"/type", "%v", err)
	} else {
		set.Data = parseRData(at, set.Type, rr.Records, p)
	}

	checkTTL(at, rr.Ttl, p)
	if len(*p) > before {
		return "", set
	}
	return name, set
}

func (s *server) DeleteZone(c *gin.Context, _ string, params api.DeleteZoneParams) {
	apex, ok := s.apexFromPath(c)
	if !ok {
		return
	}

	s.proposeBody(c, params.IfMatch, params.IdempotencyKey, nil, change.DeleteZone{Name: apex})
}

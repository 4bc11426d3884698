package web

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// changesReader converts a request's items to a change.Batch, and collects the validation errors that can be found
// without applying it.
type changesReader struct {
	server    *server
	problems  *apierr.Problems
	objects   int           // number of objects in the current configuration, including endpoints
	state     *policy.State // for warnings and for precheckMerge
	warnings  []string
	tally     *zonefile.Tally // counts the records of all zones and edits
	documents []*policy.Config
	earlier   []changeItem
}

func (s *server) newChangesReader(c *gin.Context, state *policy.State) *changesReader {
	return &changesReader{server: s, objects: state.IDs.Len(), state: state, tally: newTally(c)}
}

// read returns the batch that in describes, and its validation errors.
func (r *changesReader) read(in changesRequest) (b change.Batch, problems apierr.Problems) {
	problems = apierr.Collect(func(p *apierr.Problems) {
		r.problems = p
		b = r.batch(in)
	})
	return b, problems
}

// batch converts every item of in, adding errors to r.problems.
func (r *changesReader) batch(in changesRequest) (b change.Batch) {
	p := r.problems
	if len(in.Reason) > maxReason {
		p.Add("/reason", "the reason is too long (%d bytes); the limit is %d", len(in.Reason), maxReason)
	}

	switch n := len(in.Changes); {
	case n == 0:
		p.Add("/changes", "there are no changes")
	case n > change.MaxParts:
		p.Add("/changes", "too many changes (%d); the limit is %d per request", n, change.MaxParts)
		return b
	}

	if n := in.configChanges(); n > 1 && n*r.objects > maxValidatedObjects {
		p.Add("/changes", `the request has too many separate configuration changes (%d) for a configuration of %d objects; send at most %d at a time, or merge them into one change: {"config":{"document":…,"merge":true}}`, n, r.objects, max(1, maxValidatedObjects/r.objects))
		return b
	}

	for i, item := range in.Changes {
		if r.tally.Full() {
			break // the change that exceeded the limit has been reported
		}

		r.earlier = in.Changes[:i]
		at := fmt.Sprintf("/changes/%d", i)
		keys := item.keys()
		if len(keys) != 1 {
			p.Add(at, "a change needs exactly one of editZone, putZone, deleteZone, config, putObject, deleteObject, putEndpoint, deleteEndpoint, putControl or deleteControl; found %d", len(keys))
			continue
		}

		part := change.Part{IfMatch: item.IfMatch}
		at += "/" + keys[0]
		switch {
		case item.EditZone != nil:
			part.Body = r.editZone(at, item.EditZone)
		case item.PutZone != nil:
			part.Body = r.putZone(at, item.PutZone)
		case item.DeleteZone != nil:
			part.Body = change.DeleteZone{Name: r.parseApex(at, item.DeleteZone.Zone)}
		case item.Config != nil:
			part.Body = r.putConfig(at, item.Config)
		case item.PutObject != nil:
			part.Body = r.putObject(at, item.PutObject)
		case item.DeleteObject != nil:
			v := item.DeleteObject
			part.Body = change.DeleteObject{Object: v.Object, Force: v.Force, KeepRecords: v.KeepRecords}
		case item.PutEndpoint != nil:
			part.Body = r.putEndpoint(at, item.PutEndpoint)
		case item.DeleteEndpoint != nil:
			part.Body = change.DeleteEndpoint{Pool: item.DeleteEndpoint.Pool, Name: item.DeleteEndpoint.Name}
		case item.PutControl != nil:
			v := item.PutControl
			part.Reason = strings.TrimSpace(v.Reason)
			if len(v.Reason) > maxReason {
				p.Add(at+"/reason", "the reason is too long (%d bytes); the limit is %d", len(v.Reason), maxReason)
			}
			part.Body = v.body()
		default:
			part.Body = change.DeleteControl{ID: item.DeleteControl.Id}
		}
		b.Parts = append(b.Parts, part)
	}

	if len(*p) == 0 && len(r.documents) > 0 {
		if err := checkExpansion(r.state, r.documents...); err != nil {
			p.Add("/changes", "%v", err)
		}
	}
	return b
}

// maxValidatedObjects limits the configuration changes in a batch times the objects in the configuration. Validating
// that many takes about five seconds, during which no other change is applied.
const maxValidatedObjects = 1_000_000

// configChanges returns the number of items that cause the whole configuration to be validated.
func (in changesRequest) configChanges() (n int) {
	for _, i := range in.Changes {
		if i.changesConfig() {
			n++
		}
	}
	return n
}

// changesConfig reports whether the item writes to the configuration document.
func (i changeItem) changesConfig() bool {
	return i.Config != nil || i.PutObject != nil || i.DeleteObject != nil || i.PutEndpoint != nil || i.DeleteEndpoint != nil
}

// keys returns the JSON keys of the fields that are set, other than ifMatch.
func (i changeItem) keys() (list []string) {
	for _, k := range []struct {
		key string
		has bool
	}{
		{"editZone", i.EditZone != nil}, {"putZone", i.PutZone != nil}, {"deleteZone", i.DeleteZone != nil},
		{"config", i.Config != nil}, {"putObject", i.PutObject != nil}, {"deleteObject", i.DeleteObject != nil},
		{"putEndpoint", i.PutEndpoint != nil}, {"deleteEndpoint", i.DeleteEndpoint != nil},
		{"putControl", i.PutControl != nil}, {"deleteControl", i.DeleteControl != nil},
	} {
		if k.has {
			list = append(list, k.key)
		}
	}

	return list
}

// parseApex parses a zone name, and reports an error at at + "/zone".
func (r *changesReader) parseApex(at, text string) dnszone.Name {
	n, err := dnszone.ParseName(text)
	if err != nil {
		r.problems.Add(at+"/zone", "%v", err)
	}
	return n
}

// editZone converts a zone edit, whose JSON pointer is at.
func (r *changesReader) editZone(at string, in *api.ZoneEdit) change.Body {
	p := r.problems
	e := change.EditZone{Zone: r.parseApex(at, in.Zone)}
	if e.Zone == "" {
		return e
	}

	before := len(*p)
	for i, q := range in.Prerequisites {
		at := fmt.Sprintf("%s/prerequisites/%d", at, i)
		out := change.Prerequisite{Require: change.Require(q.Require), Name: r.parseOwner(at, e.Zone, q.Name)}
		out.Type, out.Data = r.parseRecords(at, q.Type, q.Records)
		e.Prerequisites = append(e.Prerequisites, out)
	}

	for i, u := range in.Updates {
		at := fmt.Sprintf("%s/updates/%d", at, i)
		out := change.Update{Op: change.Op(u.Op), Name: r.parseOwner(at, e.Zone, u.Name)}
		out.Type, out.Data = r.parseRecords(at, u.Type, u.Records)
		checkLengths(at, out, p)
		if !chargeRecords(at, r.tally, out.Name, out.Data, p) {
			return e
		}

		switch wanted := out.Op == change.Add || out.Op == change.Replace; {
		case u.Ttl != nil:
			out.TTL = *u.Ttl
			if !wanted {
				p.Add(at+"/ttl", `the operation %s does not take a TTL; remove the field "ttl"`, u.Op)
			}
		case wanted:
			p.Add(at+"/ttl", "the TTL is missing; give it in seconds")
		}
		e.Updates = append(e.Updates, out)
	}

	if len(*p) == before {
		for _, m := range e.Check() {
			m.Pointer = at + m.Pointer
			p.Append(m)
		}
	}
	return e
}

// parseOwner parses an owner name in the zone apex, and reports an error at at + "/name".
func (r *changesReader) parseOwner(at string, apex dnszone.Name, text string) dnszone.Name {
	n, err := parseOwnerName(apex, text)
	if err != nil {
		r.problems.Add(at+"/name", "%v", err)
	}
	return n
}

// parseRecords parses a record type and RDATA. Both are optional here: EditZone.Check decides which operations need
// them.
func (r *changesReader) parseRecords(at, typ string, texts []string) (uint16, [][]byte) {
	if typ == "" {
		if len(texts) > 0 {
			r.problems.Add(at+"/type", "the record type is missing")
		}
		return 0, nil
	}

	t, err := zonefile.ParseType(typ)
	if err != nil {
		r.problems.Add(at+"/type", "%v", err)
		return 0, nil
	}
	if len(texts) == 0 {
		return t, nil
	}
	return t, parseRData(at, t, texts, r.problems)
}

// putZone converts a whole zone, given as a zone file or as RRsets.
func (r *changesReader) putZone(at string, in *api.ZonePut) change.Body {
	p := r.problems
	apex := r.parseApex(at, in.Zone)
	if apex == "" {
		return change.PutZone{}
	}

	var z *dnszone.Zone
	var warnings []apierr.Problem
	if (in.Text == "") == (len(in.Rrsets) == 0) {
		p.Add(at, "a zone needs exactly one of the fields \"text\" and \"rrsets\"")
	} else if in.Text != "" {
		var err error
		z, warnings, err = zonefile.Parse(strings.NewReader(in.Text), apex, "", zonefile.Limits{Tally: r.tally})
		if refusal, ok := errors.AsType[*apierr.Error](err); ok {
			for _, m := range refusal.Problems { // line numbers refer to the zone file
				m.Pointer = at + "/text"
				p.Append(m)
			}
		}
	} else {
		z, warnings = buildZone(at, apex, in.Rrsets, r.tally, p)
	}

	for _, w := range r.server.withoutSteeredTargets(zonePutWarnings(r.state, z, warnings), z) {
		r.warnings = append(r.warnings, fmt.Sprintf("%s: %s", apex, w))
	}
	return change.PutZone{Zone: z}
}

// putObject converts and validates an item that puts one object.
func (r *changesReader) putObject(at string, in *objectPut) change.Body {
	c := in.config()
	r.documents = append(r.documents, &c)
	if len(in.kinds) != 1 {
		r.problems.Add(at, "putObject needs exactly one object, keyed by its kind (pool: {...}); found %d", len(in.kinds))
	}

	if refusal, ok := errors.AsType[*apierr.Error](cmp.Or(document.CheckObjects(&c), document.CheckNewRecords(&c, r.state), r.precheckMerge(&c))); ok {
		for _, m := range refusal.Problems {
			if len(in.kinds) == 1 { // rewrite "/pools/0/x", which points into the one-object document
				m.Pointer = at + "/" + in.kinds[0].Name + strings.TrimPrefix(m.Pointer, "/"+in.kinds[0].List+"/0")
			}
			r.problems.Append(m)
		}
	}
	return change.PutObject{Config: c, Force: in.force, RecordOptions: in.records}
}

// putConfig converts and validates an item that replaces or merges into the configuration.
func (r *changesReader) putConfig(at string, in *configPut) change.Body {
	r.documents = append(r.documents, &in.Document)
	alone := validateDocument(&in.Document, r.state, in.Merge)
	if alone == nil && in.Merge {
		alone = r.precheckMerge(&in.Document)
	}

	for _, err := range []error{alone, document.CheckObjects(&in.Document), document.CheckNewRecords(&in.Document, r.state)} {
		if refusal, ok := errors.AsType[*apierr.Error](err); ok {
			for _, m := range refusal.Problems {
				m.Pointer = at + "/document" + m.Pointer
				r.problems.Append(m)
			}
		}
	}

	records := change.RecordOptions{ReplaceRecords: in.ReplaceRecords, KeepRecords: in.KeepRecords}
	return change.PutConfig{Config: in.Document, Merge: in.Merge, Force: in.Force, RecordOptions: records}
}

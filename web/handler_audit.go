package web

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/auditedits"
)

// mediaNDJSON is the media type of newline-delimited JSON.
const mediaNDJSON = "application/x-ndjson"

// maxAuditEdits limits the edits listed for one audit entry.
const maxAuditEdits = 100

// ListAudit responds with a page of audit entries, newest first, or exports all matching entries as NDJSON.
func (s *server) ListAudit(c *gin.Context, params api.ListAuditParams) {
	media, ok := s.negotiate(c, mediaJSON, mediaNDJSON)
	if !ok {
		return
	}

	limit, err := pageLimit(params.Limit, 100)
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	wanted := s.auditFilter(params)
	if media == mediaNDJSON {
		s.exportAudit(c, state, wanted)
		return
	}

	page := api.AuditPage{Items: []api.AuditEntry{}, First: 1}
	if h := state.AuditHead; h != nil {
		page.Head = api.AuditHead{Seq: h.Seq, Hash: h.Hash}
		page.First = h.First
		page.Base = h.Base
	}

	err = change.AuditWithKept(state, func(r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		switch {
		case !wanted(e, after):
		case len(page.Items) == limit:
			page.Next = page.Items[limit-1].Seq
			return false
		default:
			page.Items = append(page.Items, s.renderAuditEntry(state, r, e, after))
		}

		if at := clockTime(e.Clock); e.Seq == page.First && e.Seq > 1 && params.Since.Before(at) {
			page.BeginsAt = at
		}
		return true
	})
	if err != nil {
		s.writeError(c, err)
		return
	}

	setVersionHeaders(c, state, state.Revision)
	s.writeJSON(c, http.StatusOK, page)
}

// An entryFilter selects audit entries. after holds the new values of the edited objects.
type entryFilter func(e auditlog.Entry, after map[string]json.RawMessage) bool

// auditFilter returns a function that reports whether an entry matches the query parameters.
func (s *server) auditFilter(p api.ListAuditParams) entryFilter {
	return func(e auditlog.Entry, after map[string]json.RawMessage) bool {
		at := time.Unix(0, e.Clock)
		request, _, _ := strings.Cut(e.Request, "#")
		return (p.Before == 0 || e.Seq < p.Before) && (p.Actor == "" || e.Actor == p.Actor || e.Actor == "user/"+p.Actor || s.actorName(e.Actor) == p.Actor) && (p.Kind == "" || e.Kind == p.Kind) &&
			(p.Request == "" || request == p.Request) && (p.Since.IsZero() || !at.Before(p.Since)) && (p.Until.IsZero() || at.Before(p.Until)) &&
			(p.Refused == nil || (e.Refused != "") == *p.Refused) && (p.Object == "" || entryAffects(e, p.Object) || auditedits.ChangesEndpoint(e, after, p.Object))
	}
}

// entryAffects reports whether e concerns object, which is an object ID or a kind prefix such as "pool/". An edit to a
// record concerns its zone, and one to an endpoint its pool.
func entryAffects(e auditlog.Entry, object string) bool {
	after := func(id string) bool {
		return id == object || (strings.HasSuffix(object, "/") && strings.HasPrefix(id, object))
	}
	return after(e.Object) || slices.ContainsFunc(e.Edits, func(edit auditlog.Edit) bool {
		return after(edit.Object) || after(edit.Whole()) || (edit.Zone != "" && after("zone/"+edit.Zone))
	})
}

// exportAudit writes the matching entries as NDJSON in their stored form, oldest first.
func (s *server) exportAudit(c *gin.Context, state *policy.State, wanted entryFilter) {
	var lines []auditlog.Line
	err := change.Audit(state, func(r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		if wanted(e, after) {
			prev := state.AuditHead.Base
			if before, ok := state.Audit.Get(auditlog.Key(r.Seq - 1)); ok {
				prev = before.Hash
			}
			lines = append(lines, auditlog.Line{Record: r, Prev: prev, After: after})
		}
		return true
	})
	if err != nil {
		s.writeError(c, err)
		return
	}

	setVersionHeaders(c, state, state.Revision)
	c.Header("Content-Type", mediaNDJSON)
	c.Status(http.StatusOK)

	enc := newEncoder(c.Writer)
	for _, l := range slices.Backward(lines) {
		if enc.Encode(l) != nil {
			return // the client has disconnected
		}
	}
}

// renderAuditEntry converts an audit entry to its API form. after holds the new values of the edited objects.
func (s *server) renderAuditEntry(state *policy.State, r auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) api.AuditEntry {
	e, after = auditedits.ByPool(e, after)
	request, _, _ := strings.Cut(e.Request, "#")
	summary := s.summarizeEntry(state, e, after)
	entry := api.AuditEntry{
		Seq: e.Seq, Index: e.Index, At: time.Unix(0, e.Clock).UTC(), Actor: e.Actor, ActorName: s.actorName(e.Actor), From: e.From, Request: request,
		Kind: e.Kind, Object: e.Object, Reason: summary.reason, Override: e.Override, Forced: e.Forced, Revision: e.Revision, Refused: s.display(e.Refusal()),
		Code: e.Code, Omitted: e.Omitted, Missed: e.Missed, Hash: r.Hash, Edits: []api.Edit{},
		ObjectName: summary.objectName, Action: summary.action, Target: summary.target, Scheduled: summary.scheduled, Practice: summary.practice,
		Summary: summary.run,
	}

	for _, edit := range e.Edits {
		if len(entry.Edits) >= maxAuditEdits {
			entry.More++
			continue
		}
		entry.Edits = append(entry.Edits, renderAuditEdit(edit, after[edit.ID()])...)
	}
	return entry
}

// renderAuditEdit converts the audited change of one object to field-level edits.
func renderAuditEdit(edit auditlog.Edit, after json.RawMessage) []api.Edit {
	if name, typ, ok := change.ParseRRsetID(edit.Object); ok {
		set := func(value json.RawMessage) *dnszone.RRset {
			v, err := change.ParseRRsetValue(typ, value)
			if value == nil || err != nil {
				return nil
			}
			return &v
		}
		if edit.After != "" && after == nil { // the new records are unknown, but they were not deleted
			e := rrsetEdit("zone/"+edit.Zone, name, set(edit.Before), &dnszone.RRset{Type: typ})
			e.New = ""
			return []api.Edit{e}
		}
		if old, now := set(edit.Before), set(after); old != nil || now != nil {
			return []api.Edit{rrsetEdit("zone/"+edit.Zone, name, old, now)}
		}
	}

	if edit.Before != nil && edit.After != "" && after != nil {
		return renderEdits(document.DiffObject(edit.Object, edit.Before, after))
	}

	e := api.Edit{Op: document.Change, Object: edit.Object, Old: string(edit.Before), New: string(after)}
	switch {
	case edit.Before == nil:
		e.Op = document.Add
	case edit.After == "":
		e.Op = document.Remove
	}
	return []api.Edit{e}
}

// ListNodeAudit responds with this node's local audit log.
func (s *server) ListNodeAudit(c *gin.Context) {
	f, ok := s.readListFilter(c)
	if !ok {
		return
	}

	acts, err := s.cfg.Local.Acts()
	if err != nil {
		s.writeError(c, err)
		return
	}

	full := len(acts) >= auditlog.MaxLocalEntries
	acts, more := firstMatches(acts, f.limit, nil)
	list := api.NodeAudit{Items: []api.NodeAct{}, More: more, Full: full}
	for _, a := range acts {
		list.Items = append(list.Items, api.NodeAct{
			At: a.At.Truncate(time.Millisecond), Kind: api.NodeActKind(a.Kind), Actor: a.Actor, ActorName: s.actorName(a.Actor),
			Call: a.Call, Peer: a.Peer, Text: a.Text, Missed: a.Missed,
		})
	}
	s.writeJSON(c, http.StatusOK, list)
}

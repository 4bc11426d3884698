package web

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/impact"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web/api"
)

// changesRequest is the body of POST /changes: an api.Changes decoded into policy types.
type changesRequest struct {
	Reason  string       `json:"reason"`
	Changes []changeItem `json:"changes"`
}

// changeItem is one change of a batch. Exactly one field besides IfMatch must be set.
type changeItem struct {
	IfMatch        *uint64          `json:"ifMatch"`
	EditZone       *api.ZoneEdit    `json:"editZone"`
	PutZone        *api.ZonePut     `json:"putZone"`
	DeleteZone     *api.ZoneRef     `json:"deleteZone"`
	Config         *configPut       `json:"config"`
	PutObject      *objectPut       `json:"putObject"`
	DeleteObject   *api.ObjectRef   `json:"deleteObject"`
	PutEndpoint    *endpointPut     `json:"putEndpoint"`
	DeleteEndpoint *api.EndpointRef `json:"deleteEndpoint"`
	PutControl     *controlRequest  `json:"putControl"`
	DeleteControl  *api.ControlRef  `json:"deleteControl"`
}

// configPut is a batch item that replaces or merges into the configuration.
type configPut struct {
	Document       policy.Config `json:"document"`
	Merge          bool          `json:"merge"`
	Force          bool          `json:"force"`
	ReplaceRecords bool          `json:"replaceRecords"`
	KeepRecords    bool          `json:"keepRecords"`
}

// objectPut is a batch item that puts one object, keyed by the name of its kind. It decodes an api.ObjectPut into
// policy types.
type objectPut struct {
	force   bool
	records change.RecordOptions
	kinds   []policy.ObjectKind
	objects []any
}

// Keys returns the keys that the decoder accepts: the names of all object kinds, and the options.
func (o *objectPut) Keys() (keys []string) {
	for _, k := range policy.ObjectKinds {
		keys = append(keys, k.Name)
	}
	return append(keys, "force", "replaceRecords", "keepRecords")
}

// Under returns the value into which the decoder stores the given key.
func (o *objectPut) Under(key string) any {
	switch key {
	case "force":
		return &o.force
	case "replaceRecords":
		return &o.records.ReplaceRecords
	case "keepRecords":
		return &o.records.KeepRecords
	}

	kind, _ := policy.FindObjectKind(key)
	o.kinds, o.objects = append(o.kinds, kind), append(o.objects, kind.New())
	return o.objects[len(o.objects)-1]
}

// config returns a configuration that holds only the decoded objects.
func (o *objectPut) config() (c policy.Config) {
	for i, k := range o.kinds {
		k.Add(&c, o.objects[i])
	}
	return c
}

// parsedChanges is a request body with the batch that it describes.
type parsedChanges struct {
	changesRequest
	data     []byte
	batch    change.Batch
	warnings []string
}

// readChanges parses and validates a batch request, and returns it with the change to propose.
func (s *server) readChanges(c *gin.Context, ifMatch, key string) (parsedChanges, change.Change, error) {
	var in changesRequest
	data, err := readJSON(c, document.MaxSize, &in)
	r := newChangesReader(c, s.cfg.Node.State())
	var batch change.Batch
	if err == nil {
		var p apierr.Problems
		batch, p = r.read(in)
		err = document.Locate(data, "", p.Err("the changes are not valid"))
	}

	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, ifMatch, key, sha256Sum(data))
	}

	for _, item := range in.Changes {
		if err == nil && item.PutControl != nil {
			ch.Override = append(ch.Override, item.PutControl.Override...)
			err = checkOverride(c, ch.Override)
		}
	}

	ch.Reason, ch.Body = cmp.Or(strings.TrimSpace(in.Reason), ch.Reason), batch
	return parsedChanges{in, data, batch, r.warnings}, ch, err
}

// PostChanges applies a batch of changes atomically.
func (s *server) PostChanges(c *gin.Context, params api.PostChangesParams) {
	in, ch, err := s.readChanges(c, params.IfMatch, params.IdempotencyKey)
	if err != nil {
		s.writeError(c, err)
		return
	}

	before := s.cfg.Node.State()
	out, err := s.propose(c, ch)
	if err != nil {
		s.writeError(c, document.Locate(in.data, "", in.relocateProblems(err, before)))
		return
	}

	w := s.awaitPublication(c, out)
	result := api.ChangesResult{
		Revision: w.Revision, Index: w.Index, Warnings: append(w.Warnings, in.warnings...), Nodes: w.Nodes, Unpublished: w.Unpublished, Replayed: w.Replayed,
		Made: strings.Fields(out.Made), WarningCodes: w.WarningCodes,
	}
	for _, id := range result.Made {
		if state := s.cfg.Node.State(); state.Controls.Has(id) {
			outages, _ := s.outageWarnings(state, id)
			result.Warnings = append(result.Warnings, outages...)
		}
	}

	for _, part := range in.batch.Parts {
		switch b := part.Body.(type) {
		case change.EditZone:
			result.Warnings = append(result.Warnings, s.editWarnings(b)...)
		case change.PutZone:
			result.Warnings = append(result.Warnings, snapshot.HintWarnings(s.cfg.Node.State(), b.Zone)...)
			result.Warnings = append(result.Warnings, s.nameserverCycleWarnings(b.Zone.Name)...)
		}
	}

	if slices.ContainsFunc(in.Changes, func(i changeItem) bool { return i.PutZone != nil || i.EditZone != nil }) {
		result.Warnings = append(result.Warnings, impact.ReducedNames(before, s.cfg.Node.State())...)
	}
	if slices.ContainsFunc(in.Changes, func(i changeItem) bool { return i.PutZone != nil }) {
		result.Warnings = append(result.Warnings, s.danglingWarnings(before)...)
	}
	if slices.ContainsFunc(in.Changes, changeItem.changesConfig) {
		result.Warnings = append(result.Warnings, s.changeWarnings(before)...)
	}
	s.writeJSON(c, http.StatusOK, result)
}

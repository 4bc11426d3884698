package web

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/web/api"
)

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
	if err == nil {
		err = checkOldExternalDNS(c.Request, in, s.cfg.Node.State())
	}

	r := s.newChangesReader(c, s.cfg.Node.State())
	var batch change.Batch
	if err == nil {
		var p apierr.Problems
		batch, p = r.read(in)
		err = document.Locate(data, "", p.Err("the changes are not valid"))
		r.warnings = append(r.warnings, document.Warnings(data)...)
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
			result.Warnings = slices.Concat(result.Warnings, outages, s.pageWarnings(state, id))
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
		result.Warnings = append(result.Warnings, s.changeWarnings(c, before)...)
	}

	result.Sentences = s.warningSentences(s.cfg.Node.State(), out, result.Warnings)
	s.writeJSON(c, http.StatusOK, result)
}

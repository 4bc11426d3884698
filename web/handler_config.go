package web

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/internal/suggest"
)

func (s *server) GetConfig(c *gin.Context) {
	if state := s.cfg.Node.State(); !configUnchanged(c, state) {
		s.writeConfig(c, state)
	}
}

// writeConfig responds with the configuration document of state, as JSON or YAML.
func (s *server) writeConfig(c *gin.Context, state *policy.State) {
	media, ok := s.negotiate(c, mediaJSON, mediaYAML)
	if !ok {
		return
	}

	format := document.YAML
	if media != mediaYAML {
		format = document.JSON
	}

	text, err := document.Encode(state.Config(), format)
	if err != nil {
		s.writeError(c, err)
		return
	}

	setVersionHeaders(c, state, state.ConfigRevision)
	c.Data(http.StatusOK, media, text)
}

// PutConfig replaces the configuration, merges a document into it, or previews either.
func (s *server) PutConfig(c *gin.Context, params api.PutConfigParams) {
	if params.DryRun && !s.admit(c, planClass) {
		return
	}

	doc, data, err := s.readDocument(c)
	if err == nil {
		err = checkOldDeletion(c.Request, params, doc, data)
	}
	if err == nil {
		err = document.Locate(data, "", validateDocument(doc, s.cfg.Node.State(), params.Merge))
	}
	if err == nil {
		err = checkExpansion(s.cfg.Node.State(), doc)
	}
	if err == nil && params.Merge {
		err = document.Locate(data, "", precheckMerge(doc, s.cfg.Node.State().Config))
	}

	var ch change.Change
	if err == nil && !slices.Contains([]string{"", "file", "copy"}, params.XDocument) {
		err = apierr.Errorf(badRequest, "X-Document must be file or copy, not %q", params.XDocument)
	}
	if err == nil {
		ch, err = s.newChange(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	ch.Body = change.PutConfig{Config: *doc, Merge: params.Merge, Force: params.Force, Copy: params.XDocument == "copy",
		ReplaceRecords: params.ReplaceRecords != nil && *params.ReplaceRecords,
		KeepRecords:    params.KeepRecords != nil && *params.KeepRecords}

	if params.DryRun {
		s.planConfig(c, ch, doc, params.Merge, data)
		return
	}

	before := s.cfg.Node.State()
	out, err := s.propose(c, ch)
	if err != nil {
		s.writeError(c, locateProblems(err, data, doc, before, params.Merge))
		return
	}

	r := s.awaitPublication(c, out)
	r.Warnings = append(r.Warnings, document.Warnings(data)...)
	r.Warnings = append(r.Warnings, s.changeWarnings(c, before, doc.Services...)...)
	s.writeJSON(c, http.StatusOK, r)
}

// readDocument parses the body as a configuration document. It also returns the body's text.
func (s *server) readDocument(c *gin.Context) (doc *policy.Config, data []byte, err error) {
	data, media, err := readBody(c, document.MaxSize, mediaYAML, mediaJSON)
	if err == nil && media == mediaJSON {
		err = checkJSON(data)
	}
	if err == nil {
		doc, err = document.DecodeWithin(data, "", budgetOf(c).charge)
	}
	if err == nil {
		err = document.Locate(data, "", document.CheckNewRecords(doc, s.cfg.Node.State()))
	}

	return doc, data, err
}

// changeWarnings returns the warnings after a change of the configuration. named holds the services of its document.
func (s *server) changeWarnings(c *gin.Context, before *policy.State, named ...policy.Service) []string {
	after := s.cfg.Node.State()
	list := suggest.RelevantWarnings(s.snapshotWarnings(c), before, after, named)
	list = append(list, suggest.CertificateWarnings(before, after)...)
	return append(list, suggest.LeftoverWarnings(before, after)...)
}

// snapshotWarnings returns the warnings of the snapshot that this node is serving after a write.
func (s *server) snapshotWarnings(c *gin.Context) []string {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return nil
	}
	return withoutRepeats(c, snap.Warnings())
}

// planConfig responds with a preview of a configuration change, without proposing it.
func (s *server) planConfig(c *gin.Context, ch change.Change, doc *policy.Config, merge bool, data []byte) {
	state := s.cfg.Node.State()
	if err := change.CheckProposal(state, ch.Body); err != nil {
		s.writeError(c, err)
		return
	}

	next, out, err := s.dryRunOn(state, ch)
	if err != nil {
		s.writeError(c, locateProblems(err, data, doc, state, merge))
		return
	}

	out.Warnings = append(out.Warnings, document.Warnings(data)...)
	s.writePlan(c, state, next, out, state.ConfigRevision, doc.Services...)
}

// validateDocument finds errors before a document is proposed. It fully validates a complete document, with what it
// leaves to owners in state, but only looks for duplicate names in one that is to be merged.
func validateDocument(doc *policy.Config, state *policy.State, merge bool) error {
	if !merge {
		err := doc.Validate()
		if err == nil || !state.Config().NamesOwners() {
			return change.ExplainDeletions(err, state, doc)
		}
		whole := state.WithOwned(doc)
		if refusal, ok := errors.AsType[*apierr.Error](change.ExplainDeletions(whole.Validate(), state, whole)); ok {
			return remapProblems(refusal, whole, doc)
		}
		return nil
	}

	return apierr.Collect(func(p *apierr.Problems) { checkUniqueNames(doc, p) }).Err("the configuration is not valid")
}

// checkUniqueNames reports objects of the same kind that have the same name.
func checkUniqueNames(doc *policy.Config, p *apierr.Problems) {
	for _, k := range policy.ObjectKinds {
		seen := map[string]int{}
		for i, name := range k.Names(doc) {
			if first, ok := seen[name]; ok {
				p.Add(fmt.Sprintf("/%s/%d", k.List, i), "the name %q is already used by /%s/%d, an earlier item in the same list", name, k.List, first)
			} else {
				seen[name] = i
			}
		}
	}
}

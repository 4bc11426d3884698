package web

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web/api"
)

func (s *server) GetConfig(c *gin.Context) { s.writeConfig(c, s.cfg.Node.State()) }

// writeConfig responds with the configuration document of state, as JSON or YAML.
func (s *server) writeConfig(c *gin.Context, state *policy.State) {
	media, ok := s.negotiate(c, mediaJSON, mediaYAML)
	if !ok {
		return
	}
	format := document.JSON
	if media == mediaYAML {
		format = document.YAML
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
	if params.DryRun {
		if !s.acquirePlanSlot(c) {
			return
		}
		defer func() { <-s.planSlots }()
	}
	doc, data, err := readDocument(c)
	if err == nil {
		err = document.Locate(data, "", validateDocument(doc, params.Merge))
	}
	if err == nil {
		err = checkExpansion(s.cfg.Node.State(), doc)
	}
	if err == nil && params.Merge {
		err = document.Locate(data, "", precheckMerge(doc, s.cfg.Node.State().Config))
	}
	var ch change.Change
	if err == nil {
		ch, err = s.newChange(c, params.IfMatch, params.IdempotencyKey, sha256Sum(data))
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	ch.Body = change.PutConfig{Config: *doc, Merge: params.Merge, Force: params.Force}
	if params.DryRun {
		s.planConfig(c, ch, doc, params.Merge, data)
		return
	}
	before := s.cfg.Node.State()
	out, err := s.propose(c, ch, len(data))
	if err != nil {
		s.writeError(c, locateProblems(err, data, doc, before, params.Merge))
		return
	}
	r := s.awaitPublication(c, out)
	r.Warnings = append(r.Warnings, s.snapshotWarnings()...)
	s.writeJSON(c, http.StatusOK, r)
}

// maxPlans limits the plans (dry runs) that are computed at once.
const maxPlans = 2

// acquirePlanSlot waits up to 20 seconds for a slot in s.planSlots and reports whether it got one. If it did, the
// caller must release the slot; if not, it has responded with 429.
func (s *server) acquirePlanSlot(c *gin.Context) bool {
	wait, cancel := context.WithTimeout(c.Request.Context(), 20*time.Second)
	defer cancel()
	select {
	case s.planSlots <- struct{}{}:
		return true
	case <-wait.Done():
		s.writeError(c, policy.Errorf(policy.TooMany, "this node is already computing %d plans, which is its limit; retry or use another node", maxPlans))
		return false
	}
}

// planResponse is the result of a dry run: an api.ConfigResult that encodes empty changes and effects instead of
// omitting them.
type planResponse struct {
	api.ConfigResult
	Changes []api.Edit        `json:"changes"`
	Effects []snapshot.Effect `json:"effects"`
}

// readDocument parses the body as a configuration document. It also returns the body's text.
func readDocument(c *gin.Context) (doc *policy.Config, data []byte, err error) {
	data, media, err := readBody(c, document.MaxSize, mediaYAML, mediaJSON)
	if err == nil && media == mediaJSON {
		err = checkJSON(data)
	}
	if err == nil {
		doc, err = document.DecodeWithin(data, "", budgetOf(c).charge)
	}
	return doc, data, err
}

// dryRun applies ch to a copy of the current state and returns the result.
func (s *server) dryRun(ch change.Change) (*policy.State, policy.Outcome, error) {
	return dryRunOn(s.cfg.Node.State(), ch)
}

// dryRunOn applies ch to a copy of state and returns the result. A rejected change is an error.
func dryRunOn(state *policy.State, ch change.Change) (*policy.State, policy.Outcome, error) {
	ch.Request = ""
	next, out, err := change.Apply(state, state.Index+1, ch)
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	return next, out, err
}

// snapshotWarnings returns the warnings of the snapshot that this node is serving.
func (s *server) snapshotWarnings() []string {
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		return nil
	}
	return snap.Warnings()
}

// planConfig responds with a preview of a configuration change, without proposing it.
func (s *server) planConfig(c *gin.Context, ch change.Change, doc *policy.Config, merge bool, data []byte) {
	state := s.cfg.Node.State()
	next, out, err := dryRunOn(state, ch)
	if err != nil {
		s.writeError(c, locateProblems(err, data, doc, state, merge))
		return
	}
	s.writePlan(c, state, next, out, state.ConfigRevision)
}

// validateDocument finds the errors that do not depend on the state. It fully validates a complete document, but only
// looks for duplicate names in one that is to be merged.
func validateDocument(doc *policy.Config, merge bool) error {
	if !merge {
		return doc.Validate()
	}
	return policy.Collect(func(p *policy.Problems) { checkUniqueNames(doc, p) }).Err("the configuration is not valid")
}

// checkUniqueNames reports objects of the same kind that have the same name.
func checkUniqueNames(doc *policy.Config, p *policy.Problems) {
	for _, k := range policy.ObjectKinds {
		seen := map[string]int{}
		for i, name := range k.Names(doc) {
			if first, ok := seen[name]; ok {
				p.Add(fmt.Sprintf("/%s/%d", k.List, i), "the name %q is already used by /%s/%d", name, k.List, first)
			} else {
				seen[name] = i
			}
		}
	}
}

// locateProblems rewrites the JSON pointers in err, which refer to the whole configuration sorted by name, as pointers
// and line numbers in the document that the client sent.
func locateProblems(err error, data []byte, doc *policy.Config, before *policy.State, merge bool) error {
	refusal, ok := err.(*policy.Error)
	if !ok || len(refusal.Problems) == 0 {
		return err
	}
	return document.Locate(data, "", remapProblems(refusal, resultingConfig(before, doc, merge), doc))
}

// remapProblems returns a copy of refusal with its pointers into the configuration from rewritten to point into to.
func remapProblems(refusal *policy.Error, from, to *policy.Config) *policy.Error {
	move := pointerMapper(from, to)
	moved := *refusal
	moved.Problems = slices.Clone(refusal.Problems)
	for i := range moved.Problems {
		p := &moved.Problems[i]
		var elsewhere string
		if p.Pointer, elsewhere = move(p.Pointer); elsewhere != "" {
			p.Message = elsewhere + ", which is not in this document: " + p.Message
		}
	}
	return &moved
}

// resultingConfig returns the configuration that doc produces, alone or merged into the state before. The result is a
// copy, and can be large.
func resultingConfig(before *policy.State, doc *policy.Config, merge bool) *policy.Config {
	if !merge {
		return document.Merge(nil, doc)
	}
	return document.Merge(before.Config(), doc)
}

// pointerMapper returns a function that converts a pointer into from, such as "/pools/3/region", to the pointer to the
// same object in to. If to lacks the object, the function returns a description of it instead. Each kind's names are
// indexed once, because each of very many objects may have an error.
func pointerMapper(from, to *policy.Config) func(pointer string) (moved, elsewhere string) {
	type kindIndex struct {
		what string
		was  []string
		at   map[string]int
	}
	known := map[string]*kindIndex{}
	name := func(key string) *kindIndex {
		if n, ok := known[key]; ok {
			return n
		}
		known[key] = nil
		for _, k := range policy.ObjectKinds {
			if k.List == key {
				n := &kindIndex{k.Text, k.Names(from), map[string]int{}}
				for i, name := range slices.Backward(k.Names(to)) {
					n.at[name] = i
				}
				known[key] = n
			}
		}
		return known[key]
	}
	return func(pointer string) (moved, elsewhere string) {
		parts := strings.SplitN(strings.TrimPrefix(pointer, "/"), "/", 3)
		if len(parts) < 2 {
			return pointer, ""
		}
		n := name(parts[0])
		if n == nil {
			return pointer, ""
		}
		i, err := strconv.Atoi(parts[1])
		if err != nil || i < 0 || i >= len(n.was) {
			return pointer, ""
		}
		j, ok := n.at[n.was[i]]
		if !ok {
			return "", fmt.Sprintf("%s %q", n.what, n.was[i])
		}
		parts[1] = strconv.Itoa(j)
		return "/" + strings.Join(parts, "/"), ""
	}
}

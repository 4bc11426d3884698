package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"strings"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// revokedTokens indexes the names of revoked tokens for as long as the audit log has them. From feature.JobTokens, the
// state remembers them itself.
type revokedTokens struct {
	mu    sync.Mutex
	index uint64 // of the newest state that was read
	seq   uint64 // of the newest audit entry that was read
	hash  string // of that entry
	byID  map[string]revokedToken

	kept    map[string]revokedToken // from the entries that were kept after their eviction
	keptSum uint64                  // of those entries
}

// revokedToken is the name of a revoked token, and the audit entry that records it.
type revokedToken struct {
	name string
	seq  uint64 // of the entry that revoked it
}

// name returns the name of a revoked token, or "" if the audit log does not have it.
func (r *revokedTokens) name(state *policy.State, id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if head := state.AuditHead; head != nil && state.Index > r.index && head.Hash != r.hash {
		r.catchUp(state)
	}
	if t, ok := r.byID[id]; ok {
		return t.name
	}

	if sum := state.AuditKept.Sum(); sum != r.keptSum {
		r.kept, r.keptSum = map[string]revokedToken{}, sum
		for _, record := range state.AuditKept.All {
			addRevoked(r.kept, record)
		}
	}
	return r.kept[id].name
}

// catchUp reads the new audit entries, or all of them if a restore has replaced the log.
func (r *revokedTokens) catchUp(state *policy.State) {
	if last, ok := state.Audit.Get(auditlog.Key(r.seq)); !ok || last.Hash != r.hash {
		r.seq, r.byID = 0, map[string]revokedToken{}
	}

	state.Audit.Ascend(auditlog.Key(r.seq+1), func(_ string, record auditlog.Record) bool {
		addRevoked(r.byID, record)
		return true
	})

	head := state.AuditHead
	maps.DeleteFunc(r.byID, func(_ string, t revokedToken) bool { return t.seq < head.First })
	r.index = state.Index
	r.seq = head.Seq
	r.hash = head.Hash
}

// addRevoked indexes the tokens that an audit record deletes.
func addRevoked(byID map[string]revokedToken, record auditlog.Record) {
	if !bytes.Contains(record.Entry, []byte(`"token/`)) {
		return
	}

	entry, err := record.Decode()
	if err != nil {
		return // GET /audit reports damaged entries
	}

	for _, edit := range entry.Edits {
		var token policy.Token
		if id, ok := strings.CutPrefix(edit.Object, "token/"); ok && json.Unmarshal(edit.Before, &token) == nil {
			byID[id] = revokedToken{token.Name, record.Seq}
		}
	}
}

// actorName returns the name of a token, even a revoked one. It is empty for other actors.
func (s *server) actorName(actor string) string {
	if actor == "" || strings.Contains(actor, "/") {
		return ""
	}
	state := s.cfg.Node.State()
	if name := state.TokenName(actor); name != "" {
		return name
	}
	return s.revoked.name(state, actor)
}

// displayName returns the name of a token, or else the actor unchanged.
func (s *server) displayName(actor string) string { return cmp.Or(s.actorName(actor), actor) }

// tokenIDPattern matches a token ID that stands as a word. IDs in paths and in quotes do not match.
var tokenIDPattern = regexp.MustCompile(`(?:^|[ (])[0-9a-f]{8}\b`)

// replaceTokenIDs replaces the token IDs in a message with the tokens' names.
func (s *server) replaceTokenIDs(text string) string {
	return tokenIDPattern.ReplaceAllStringFunc(text, func(match string) string {
		id := strings.TrimLeft(match, " (")
		return strings.TrimSuffix(match, id) + s.displayName(id)
	})
}

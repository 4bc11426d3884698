package activity

import (
	"bytes"
	"cmp"
	"encoding/json"
	"log/slog"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// entryFields returns the fields of an audit line. They include no value of an object, and no explanation of a refusal,
// which may quote one.
func entryFields(r auditlog.Record, prev string, past accounts) []slog.Attr {
	var e struct {
		auditlog.Entry
		Edits []struct{ Object string } `json:"edits"` // their values can take megabytes
	}
	_ = json.Unmarshal(r.Entry, &e) // a damaged entry still has its place in the sequence

	var changed []string
	for _, edit := range e.Edits {
		if len(changed) < maxItems && !strings.HasPrefix(edit.Object, "session/") { // whose ID is the hash of a secret
			changed = append(changed, edit.Object)
		}
	}

	object := past.at(e.Object, r.Seq+1)
	if strings.HasPrefix(e.Object, "token/") {
		object = past.at(e.Object, r.Seq) // this entry may revoke it
	} else {
		object.Name = ""
	}

	refused := ""
	if e.Refused != "" {
		refused = cmp.Or(e.Code, "refused")
	}

	return []slog.Attr{
		slog.String("event", "audit"),
		slog.Uint64("seq", r.Seq),
		slog.String("kind", e.Kind),
		slog.String("refused", refused),
		slog.String("actor", e.Actor),
		slog.String("actorName", past.at("token/"+e.Actor, r.Seq).Name),
		slog.String("from", e.From),
		slog.String("object", e.Object),
		slog.String("objectName", object.Name),
		slog.String("role", object.Role),
		slog.String("reason", e.Reason),
		slog.Any("override", e.Override),
		slog.Any("changed", changed),
		slog.Uint64("edits", uint64(len(e.Edits)+e.Omitted)),
		slog.Uint64("revision", e.Revision),
		slog.Uint64("missed", uint64(e.Missed)),
		slog.Time("at", time.Unix(0, e.Clock).UTC()),
		slog.String("hash", r.Hash),
		slog.String("prev", prev),
	}
}

// An account is a version of a token or a user.
type account struct {
	Name, Role string
	until      uint64 // the entry that replaced it
}

// accounts finds tokens and users as they were, so that a node that logs an entry late writes what the others did.
type accounts struct {
	state  *policy.State
	former map[string][]account // by object, oldest first
}

// isAccount reports whether an object is a token or a user.
func isAccount(object string) bool {
	return strings.HasPrefix(object, "token/") || strings.HasPrefix(object, "user/")
}

// formerAccounts returns the accounts of s, with the versions that its entries from seq on have replaced.
func formerAccounts(s *policy.State, seq uint64) accounts {
	former := map[string][]account{}
	s.Audit.Ascend(auditlog.Key(seq), func(_ string, r auditlog.Record) bool {
		if !bytes.Contains(r.Entry, []byte(`{"object":"token/`)) && !bytes.Contains(r.Entry, []byte(`{"object":"user/`)) {
			return true
		}

		e, _ := r.Decode() // a damaged entry has no edits
		for _, edit := range e.Edits {
			version := account{until: r.Seq}
			if isAccount(edit.Object) && json.Unmarshal(edit.Before, &version) == nil {
				former[edit.Object] = append(former[edit.Object], version)
			}
		}
		return true
	})
	return accounts{s, former}
}

// at returns the first version of an account that lasted until the entry seq. It is zero for any other object.
func (a accounts) at(object string, seq uint64) (current account) {
	for _, version := range a.former[object] {
		if version.until >= seq {
			return version
		}
	}

	if isAccount(object) {
		_ = json.Unmarshal(change.AuditedValue(a.state, auditlog.Edit{Object: object}), &current) // it may not exist
	}
	return current
}

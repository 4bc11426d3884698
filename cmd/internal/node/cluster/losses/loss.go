// Package losses tells operators what a node had to give up because it had diverged from its cluster: the drains and the
// revocations of access that they believe to be in force. [Save] lists the candidates before the node's state is set
// aside, and a [Watcher] compares them with the state that replaces it.
package losses

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// A loss is a control or a revocation that the cluster may lack.
type loss struct {
	Text string `json:"text"`

	// Kind is "control", or the kind of credential. Name is a control's action and target, or the credential's key.
	Kind string `json:"kind"`
	Name string `json:"name"`

	// The audit entry of the change, if the node still had that.
	Seq  uint64 `json:"seq,omitempty"`
	Hash string `json:"hash,omitempty"`

	Had       string `json:"had,omitempty"`       // the result of valueIn for the node's own state
	Found     string `json:"found,omitempty"`     // and for the cluster's, when they were compared
	ExpiresAt int64  `json:"expiresAt,omitempty"` // of a control, on the state clock
}

const controlKind = "control"

// controlName identifies what a control does. Its ID would not do, because a repeated drain gets another.
func controlName(c *policy.Control) string { return string(c.Action) + " " + c.Target }

// valueIn describes the loss's subject in a state. It returns "" if there is no such control, or if the credential gives
// no access.
func (l *loss) valueIn(s *policy.State) string {
	switch l.Kind {
	case controlKind:
		for _, c := range s.Controls.Refs {
			if controlName(c) == l.Name && c.Phase != policy.Refused {
				return "in force"
			}
		}
	case "token":
		if t, ok := s.Tokens.Get(l.Name); ok && !t.Expired(s.Clock) {
			return "valid"
		}
	case "user":
		if u, ok := s.Users.Get(l.Name); ok && !u.Disabled {
			return fmt.Sprint(u.Role, u.Scopes, u.PasswordAt)
		}
	case "tsig":
		name, _ := dnszone.ParseName(l.Name) // the audit log has only valid ones
		if k, ok := s.TSIGKeys.Get(name.Key()); ok {
			return fmt.Sprint(k.CreatedAt, k.RolledAt, k.Previous != nil, k.Grants)
		}
	case "member":
		if s.Members.Has(l.Name) {
			return "admitted"
		}
	}
	return ""
}

// candidates returns the controls of a state, and the revocations in its audit log.
func candidates(s *policy.State) (list []loss) {
	last := lastEdits(s)
	for id, c := range s.Controls.Refs {
		if c.Drill != "" || c.Phase == policy.Refused {
			continue
		}

		l := last[controlKind+"/"+id]
		l.Kind, l.Name = controlKind, controlName(c)
		l.Text = fmt.Sprintf("the %s of %s (%.60q)", c.Action, c.Target, c.Reason)
		l.ExpiresAt = c.ExpiresAt
		list = append(list, l)
	}

	for _, object := range slices.Sorted(maps.Keys(last)) {
		if l := last[object]; l.Kind != controlKind {
			list = append(list, l)
		}
	}

	for i := range list {
		list[i].Had = list[i].valueIn(s)
	}
	return list
}

// lastEdits returns, by object, the newest audit entry that created a control, or changed or deleted a credential.
func lastEdits(s *policy.State) map[string]loss {
	last := map[string]loss{}
	note := func(r *auditlog.Record) {
		entry, _ := r.Decode() // a damaged entry has no edits
		for _, e := range entry.Edits {
			kind, name, _ := strings.Cut(e.Object, "/")
			if isCandidate(kind, e, entry.Actor) && last[e.Object].Seq < r.Seq {
				last[e.Object] = loss{Kind: kind, Name: name, Seq: r.Seq, Hash: r.Hash}
			}
		}
	}

	for _, r := range s.AuditKept.Refs {
		note(r)
	}
	for _, r := range s.Audit.Refs {
		note(r)
	}
	return last
}

// isCandidate reports whether an edit created a control, or may have taken access away.
func isCandidate(kind string, e auditlog.Edit, actor string) bool {
	switch kind {
	case controlKind:
		return e.Before == nil
	case "token", "user", "tsig":
		return e.Before != nil
	case "member": // nodes delete their own former IDs
		return e.After == "" && !strings.HasPrefix(actor, "node/")
	}
	return false
}

// confirm returns the candidates that the cluster's state lacks.
func confirm(list []loss, s *policy.State) (lost []loss) {
	for _, l := range list {
		if r, ok := s.Audit.Get(auditlog.Key(l.Seq)); ok && r.Hash == l.Hash { // both had it, so any difference came later
			continue
		}

		l.Found = l.valueIn(s)
		if l.Found == l.Had || (l.Kind != controlKind && l.Found == "") {
			continue
		}

		l.Text = cmp.Or(l.Text, l.describeRevocation(s))
		lost = append(lost, l)
	}
	return lost
}

// describeRevocation names the loss of a revocation, given the state in which the credential is valid again.
func (l *loss) describeRevocation(s *policy.State) string {
	subject := "user " + l.Name
	switch l.Kind {
	case "token":
		t, _ := s.Tokens.Get(l.Name)
		subject = fmt.Sprintf("token %s (%.60q)", l.Name, t.Name)
	case "tsig":
		subject = "TSIG key " + l.Name
	case "member":
		m, _ := s.Members.Get(l.Name)
		return "the removal of " + m.Node
	}

	if l.Had != "" {
		return "the change to the rights or the secret of " + subject
	}
	return "the revocation of " + subject
}

// settled reports whether a confirmed loss no longer matters, because somebody has acted on it or it has expired.
func (l *loss) settled(s *policy.State, now int64) bool {
	return l.valueIn(s) != l.Found || (l.ExpiresAt != 0 && l.ExpiresAt <= now)
}

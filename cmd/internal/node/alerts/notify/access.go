package notify

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
)

// ssoChanged is the kind of notice for any change to single sign-on.
const ssoChanged = "sso-changed"

// accessObjects lists the prefixes of the objects that decide who has access.
var accessObjects = []string{"token/", "user/", "secret/", impact.OIDCObject}

// mayChangeAccess reports whether a record may edit one of accessObjects. It spares decoding the others.
func mayChangeAccess(r auditlog.Record) bool {
	return bytes.Contains(r.Entry, []byte(`"omitted":`)) || slices.ContainsFunc(accessObjects, func(prefix string) bool {
		return bytes.Contains(r.Entry, []byte(`{"object":"`+prefix))
	})
}

// addAccess adds notices for new admins, new admin tokens and changes to single sign-on. It walks back through the audit
// entries between the states, and so also finds a token that was revoked at once.
func (l *noticeList) addAccess(old, next *policy.State) {
	if next.AuditHead == nil || old.AuditHead == nil {
		return
	}

	start := len(l.notices)
	later := map[string]json.RawMessage{} // the objects' values after the current entry, where they differ from next
	for seq := next.AuditHead.Seq; seq > old.AuditHead.Seq && seq >= next.AuditHead.First; seq-- {
		r, _ := next.Audit.Get(auditlog.Key(seq))
		if !mayChangeAccess(r) {
			continue
		}

		e, _ := r.Decode() // a damaged entry has no edits
		if e.Omitted > 0 {
			e.Edits = change.NonConfigEdits(old, next)
		}

		for _, edit := range slices.Backward(e.Edits) {
			if !slices.ContainsFunc(accessObjects, func(prefix string) bool { return strings.HasPrefix(edit.Object, prefix) }) {
				continue
			}

			after, ok := later[edit.Object]
			if !ok {
				after = change.AuditedValue(next, edit)
			}
			later[edit.Object] = edit.Before

			if what, text := describeAccess(next, edit, after); what != "" {
				actor := wording.Actor(old, wording.Actor(next, e.Actor))
				text = fmt.Sprintf("%s (by %s, audit entry %d)", text, actor, seq)
				l.add(notification.EventAccess, what, edit.Object, notification.Info, text, e.Clock)
			}
		}
	}
	slices.Reverse(l.notices[start:])
}

// describeAccess returns the kind and the text of the notice for an edit, or "" if it needs none.
func describeAccess(s *policy.State, edit auditlog.Edit, after json.RawMessage) (what, text string) {
	kind, id, _ := strings.Cut(edit.Object, "/")
	_, wasAdmin := adminName(edit.Before)
	name, isAdmin := adminName(after)

	switch oidc := s.Cluster.OIDC; {
	case bytes.Equal(edit.Before, after):
	case kind == "user" && isAdmin && !wasAdmin:
		return "admin-added", "user " + name + " is now an admin"
	case kind == "token" && isAdmin && !wasAdmin:
		return "admin-token-added", "token " + name + " is a new admin token"
	case edit.Object == impact.OIDCObject && edit.Before == nil:
		return ssoChanged, "single sign-on was switched on"
	case edit.Object == impact.OIDCObject && after == nil:
		return ssoChanged, "single sign-on was switched off"
	case edit.Object == impact.OIDCObject:
		return ssoChanged, "the settings of single sign-on changed"
	case kind == "secret" && edit.Before != nil && oidc != nil && oidc.ClientSecret != nil && oidc.ClientSecret.Secret == id:
		return ssoChanged, "the client secret of single sign-on was set again"
	}
	return "", ""
}

// adminName returns the name in a user's or token's JSON, and whether it can act as an admin.
func adminName(value json.RawMessage) (name string, isAdmin bool) {
	var account struct {
		Name, Role string
		Disabled   bool
	}
	_ = json.Unmarshal(value, &account) // it may not exist
	return account.Name, account.Role == policy.RoleAdmin && !account.Disabled
}

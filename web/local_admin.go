package web

import (
	"crypto/subtle"
	"regexp"
	"slices"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/internal/origin"
)

// claimedUserPattern matches the account names that the audit log takes from X-Local-User.
var claimedUserPattern = regexp.MustCompile(`^[\w.@%$+-]{1,128}$`)

// isLocalAdmin reports whether a request has the node's local token, and came directly to its Unix socket. Anywhere
// else that token is as unknown as any other.
func (s *server) isLocalAdmin(c *gin.Context, presented string) bool {
	return s.cfg.LocalToken != "" && origin.IsSocket(c.Request) && origin.IsLocal(c.Request) &&
		subtle.ConstantTimeCompare([]byte(presented), []byte(s.cfg.LocalToken)) == 1
}

// localAdmin returns the caller who has proved access to this node's data directory.
func (s *server) localAdmin(c *gin.Context) caller {
	who := caller{actor: policy.LocalActor, name: "root on this node", role: policy.RoleAdmin, from: s.cfg.Local.Node()}
	if user := c.GetHeader("X-Local-User"); claimedUserPattern.MatchString(user) {
		who.from += " (claimed user " + user + ")"
	}
	return who
}

// checkLocalAdmin refuses the changes that root on a node may not make. It runs before a change is proposed, because
// below feature.Nodes, applying one takes that actor for a person without a role.
func checkLocalAdmin(state *policy.State, ch change.Change) error {
	if ch.Actor != policy.LocalActor {
		return nil
	}

	var what string
	switch kind := change.KindOf(ch.Body); {
	case kind == "draft.review", kind == "drill.approve":
		return apierr.Errorf(forbidden, "root on a node may be anybody, so it cannot approve or review; use your own user or token")
	case state.Feature >= feature.Nodes:
		return nil
	case len(ch.Override) > 0:
		what = "override rules"
	case kind == "canary.start":
		what = "run a canary"
	case mayPassGate(ch.Body) && needsTwoPeople(state):
		what = "make this change while a safety rule has twoPeople"
	default:
		return nil
	}

	return apierr.Errorf(forbidden, "below feature level %d, root on a node cannot %s; use a token "+
		"(sudo meridian token create NAME --role admin), or finish the upgrade with meridian cluster upgrade", feature.Nodes, what)
}

// mayPassGate reports whether a change can open a gate, or create or lift a control.
func mayPassGate(body change.Body) bool {
	if b, ok := body.(change.Batch); ok {
		return slices.ContainsFunc(b.Parts, func(part change.Part) bool { return mayPassGate(part.Body) })
	}

	kinds := []string{"switch.put", "control.put", "control.delete", "drill.start", "drill.outage", "draft.publish"}
	return slices.Contains(kinds, change.KindOf(body))
}

// needsTwoPeople reports whether any safety rule has twoPeople.
func needsTwoPeople(state *policy.State) bool {
	for _, rule := range state.SafetyRules.All {
		if rule.Spec.TwoPeople {
			return true
		}
	}
	return false
}

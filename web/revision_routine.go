package web

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// The values of api.Revision.Routine.
const (
	routineRegistration = "registration"
	routineRenewal      = "renewal"
)

// routineOf says what kind of routine work of a program an audit entry records, or returns "". after holds the new
// values of the edited objects.
func routineOf(state *policy.State, e auditlog.Entry, after map[string]json.RawMessage) string {
	all := func(is func(auditlog.Edit) bool) bool {
		return len(e.Edits) > 0 && !slices.ContainsFunc(e.Edits, func(edit auditlog.Edit) bool { return !is(edit) })
	}

	byNode := strings.HasPrefix(e.Actor, "node/")
	byLogin := strings.Contains(e.Actor, "/") && !byNode && e.Kind != "zone.update" // which has the name of a TSIG key
	token, _ := state.Tokens.Get(e.Actor)
	former, _ := state.FormerTokens.Get(e.Actor)
	role := cmp.Or(token.Role, former.Role)

	switch {
	case byLogin, e.Undoes != 0, len(e.Override) > 0, e.Forced:
		return ""
	case role == policy.RoleSidecar, e.Kind == "endpoint.expire", e.Kind == "control.end":
		return routineRegistration
	case e.Kind == "control.put" && isLeaving(state, e.Actor, e.Object):
		return routineRegistration
	case e.Kind == "batch" && e.Reason != "": // such as meridian server remove
		return ""
	case all(func(edit auditlog.Edit) bool { return isRegistration(edit, after[edit.ID()], role) }):
		return routineRegistration
	case all(isChallengeOrSOA) && slices.ContainsFunc(e.Edits, isChallenge):
		return routineRenewal
	}
	return ""
}

// isLeaving reports whether a target is an endpoint that has since left a pool in which an actor registers servers.
func isLeaving(state *policy.State, actor, target string) (registers bool) {
	t, err := policy.ParseTarget(target)
	if err != nil || !policy.IsEndpointID(target) || len(state.EndpointsOf(t)) > 0 {
		return false
	}

	prefix := policy.EndpointID(policy.PoolOf(target), "")
	state.Registrants.Ascend(prefix, func(id, registrant string) bool {
		registers = strings.HasPrefix(id, prefix) && registrant == actor
		return !registers && strings.HasPrefix(id, prefix)
	})
	return registers
}

// isRegistration reports whether an edit adds or removes a single endpoint that has an owner or removeAfter. after is
// the endpoint's new value. role is the writer's, which is not a sidecar's, or "" if it is unknown.
func isRegistration(edit auditlog.Edit, after json.RawMessage, role string) bool {
	if _, _, ok := edit.Endpoint(); !ok || (edit.Before != nil && edit.After != "") {
		return false
	}

	value := edit.Before
	if value == nil {
		value = after
	}

	var e policy.Endpoint
	if json.Unmarshal(value, &e) != nil {
		return false
	}

	owner := policy.OwnerName(e.Owner)
	intervenes := role != "" && strings.HasPrefix(owner, policy.FleetOwner(""))
	return !intervenes && (owner != "" || e.RemoveAfter != 0)
}

// isChallenge reports whether an edit is to the TXT records of an ACME challenge.
func isChallenge(edit auditlog.Edit) bool {
	name, typ, ok := change.ParseRRsetID(edit.Object)
	return ok && typ == dnszone.TypeTXT && name.IsACMEChallenge()
}

// isChallengeOrSOA is like isChallenge, but also accepts the SOA, whose serial follows other edits.
func isChallengeOrSOA(edit auditlog.Edit) bool {
	_, typ, ok := change.ParseRRsetID(edit.Object)
	return isChallenge(edit) || (ok && typ == dnszone.TypeSOA)
}

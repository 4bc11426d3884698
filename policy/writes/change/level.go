package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// objectLevel returns the feature level that the objects in a change need, also within a batch or a draft.
// [CheckFeatureLevel] checks only whole documents, and cannot be extended because its rejections are part of the state.
func objectLevel(s *policy.State, b Body) (level int) {
	var draft policy.Draft
	switch b := bodyValue(b).(type) {
	case PutConfig:
		return b.Config.Feature()
	case PutObject:
		return b.Config.Feature()
	case PutControl:
		return b.requiredLevel()
	case PutEndpoint:
		return b.level()
	case Batch:
		for _, part := range b.Parts {
			level = max(level, objectLevel(s, part.Body))
		}
		return level
	case PutDraft:
		draft.Body = b.Body
	case PublishDraft:
		draft, _ = s.Drafts.Get(b.ID)
	case StartCanary:
		draft, _ = s.Drafts.Get(b.ID)
	default:
		return 0
	}

	if body, err := decodeDraft(draft.Body); err == nil { // Apply reports the error
		return objectLevel(s, body)
	}
	return 0
}

// CheckFeatureLevel returns an error if the body needs a feature level that the cluster has not enabled. An older node that finds
// such a change in its log must stop, so code that proposes for an operator calls [CheckProposal] first. Only the node
// that receives the write checks, and not the leader: the level only rises, so a node that lags may reject too much but
// never too little.
func CheckFeatureLevel(s *policy.State, b Body) error {
	level := requiredLevel(b)
	if s.Feature >= level {
		return nil
	}

	for _, m := range s.Members.All {
		if m.Feature < level {
			return apierr.Errorf(apierr.Conflict, "%s needs feature level %d on every node, and node %s is at %d: upgrade it, because its Meridian version is too old for this feature", KindOf(b), level, m.Node, m.Feature)
		}
	}
	return apierr.Errorf(apierr.Conflict, "%s is not switched on in this cluster yet: it needs feature level %d, and the cluster is at level %d; run meridian cluster upgrade, or wait for the automatic switch after cluster.upgradeAfter (a day by default)", KindOf(b), level, s.Feature)
}

// CheckProposal is like [CheckFeatureLevel] for the proposing node, but checks more cases and tells the operator how to upgrade.
// The results of CheckFeatureLevel cannot change, because they are in the states of running clusters.
func CheckProposal(s *policy.State, b Body) error {
	what, level := KindOf(b), requiredLevel(b)
	if outside := needsResolution(s, b); outside != "" {
		what, level = outside, feature.Roles
	}
	if granted := needsGrants(b); granted != "" {
		what, level = granted, feature.Grants
	}
	if _, ok := bodyValue(b).(EndAccess); ok {
		what = "ending a person's sessions or tokens by name"
	}
	if m, ok := bodyValue(b).(PutMember); ok && m.Witness {
		what = "a witness"
	}
	if m, ok := bodyValue(b).(PutMember); ok && m.Edge {
		what = "an edge"
	}
	if t, ok := bodyValue(b).(PutToken); ok && t.Role == policy.RoleDrainStatus {
		what, level = "the role "+t.Role, feature.Tail
	}
	if t, ok := bodyValue(b).(PutToken); ok && t.Role == policy.RoleObserver {
		what, level = "the role "+t.Role, feature.Evidence
	}
	if t, ok := bodyValue(b).(PutToken); ok && t.Role == policy.RoleAgent {
		what, level = "the role "+t.Role, feature.AgentTokens
	}
	if t, ok := bodyValue(b).(PutToken); ok && t.Role == policy.RoleSidecar {
		what, level = "the role "+t.Role, feature.Sidecars
	}
	if scope := grantedScope(b, "monitor"); scope != "" {
		what, level = scope, feature.MonitorScopes
	}
	if scope := grantedScope(b, "reboot"); scope != "" {
		what, level = scope, feature.Reboots
	}
	if r, ok := bodyValue(b).(Restore); ok && r.SkipAccess {
		what, level = "leaving out tokens and users on a new cluster", feature.AgentTokens
	}
	if c, ok := bodyValue(b).(PutControl); ok && policy.TargetKind(c.Target) == policy.TargetAddress {
		what, level = "a control on an address", feature.Evidence
		if policy.TargetHostname(c.Target) != "" {
			what, level = "draining a server by its hostname", feature.HostnameDrains
		}
	}
	if s.Feature < feature.Failover && objectLevel(s, b) >= feature.Failover {
		level = feature.Failover
	}

	if s.Feature < feature.Latest {
		if needed := objectLevel(s, b); needed > feature.Failover {
			level = max(level, needed)
		}
	}

	if d, ok := b.(PutDraft); ok && s.Feature < feature.Failover { // an older node could not read its keys
		if c, err := decodeKinds(d.Body, draftable); err == nil {
			level = max(level, requiredLevel(bodyValue(c.Body)))
		}
	}

	if s.Feature >= level {
		return nil
	}
	if able, behind := s.SupportedFeatureLevel(); able < level {
		return apierr.Errorf(apierr.Conflict, "%s needs feature level %d on every node, but %s supports only level %d; upgrade Meridian there to a version that has this feature, then run meridian cluster upgrade to switch it on",
			what, level, strings.Join(behind, ", "), able)
	}
	return apierr.Errorf(apierr.Conflict, "%s needs feature level %d, but the cluster has switched on features only up to level %d; every node already supports the newer features, so run meridian cluster upgrade to switch them on", what, level, s.Feature)
}

// memberLevel returns the feature level that a member's settings need.
func memberLevel(m policy.Member) int {
	if m.Edge {
		return feature.Edges
	}
	if m.Witness {
		return feature.Witnesses
	}
	if m.Memory != 0 {
		return feature.Memory
	}
	if m.DNSAddress != "" {
		return feature.Islands
	}
	if m.Absent {
		return feature.Restore
	}
	if m.Agent || m.Budget != 0 {
		return feature.Health
	}
	return 0
}

// requiredLevel returns the feature level that a body needs.
func requiredLevel(b Body) (level int) {
	switch b := b.(type) {
	case interface{ level() int }:
		return b.level()
	case PutLatency, *PutLatency, PutLoad, *PutLoad, ExpireMeasured, *ExpireMeasured:
		return feature.Steering
	case ResumeEndpoint, *ResumeEndpoint, PutSignal, *PutSignal, DeleteSignal, *DeleteSignal:
		return feature.Health
	case PutUser, *PutUser, UpdateUser, *UpdateUser, DeleteUser, *DeleteUser, PutSession, *PutSession, TouchSessions, *TouchSessions,
		DeleteSession, *DeleteSession:
		return feature.Review
	case PutOIDC:
		if b.OIDC != nil && b.OIDC.TrustEmailWithoutUserInfo {
			return feature.Nodes
		}
		if b.OIDC != nil && b.OIDC.TrustEmail {
			return feature.Restore
		}
		return feature.Review
	case *PutOIDC:
		return requiredLevel(*b)
	case PutToken:
		if len(b.Scopes) > 0 {
			return feature.Review
		}
		return feature.Access
	case *PutToken:
		return requiredLevel(*b)
	case DeleteToken, *DeleteToken:
		return feature.Access
	case Rollback, *Rollback, PutNotified, *PutNotified,
		ReviewDraft, *ReviewDraft, PublishDraft, *PublishDraft, CloseDraft, *CloseDraft, EndCanary, *EndCanary:
		return feature.Review
	case PutSwitch, *PutSwitch, DeleteSwitch, *DeleteSwitch:
		return feature.Drill
	case StartCanary:
		level = feature.Review
		for _, text := range b.AbortWhen {
			level = max(level, policy.ConditionFeature(text))
		}
	case *StartCanary:
		return requiredLevel(*b)
	case StartDrill, *StartDrill, StepDrill, *StepDrill, SettleDrill, *SettleDrill, ApproveDrill, *ApproveDrill, AbortDrill, *AbortDrill,
		NoteSchedules, *NoteSchedules, PutReport, *PutReport:
		return feature.Drill
	case Restore, *Restore, PutIncidents, *PutIncidents:
		return feature.Restore
	case RecordResolutions, *RecordResolutions, StepPrimaries, *StepPrimaries, FailSwitchover, *FailSwitchover:
		return feature.Roles
	case PutMember:
		return memberLevel(b.Member)
	case *PutMember:
		return memberLevel(b.Member)
	case PutConfig:
		return max(b.Config.Feature(), b.minLevel())
	case *PutConfig:
		return requiredLevel(*b)
	case PutControl:
		return b.requiredLevel()
	case *PutControl:
		return b.requiredLevel()
	case DeleteControl:
		if b.Over != 0 {
			return feature.Drill
		}
	case *DeleteControl:
		return requiredLevel(*b)
	case Batch:
		for i := range b.Parts {
			level = max(level, requiredLevel(b.Parts[i].Body))
		}
	}

	return level
}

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
	switch b := b.(type) {
	case PutConfig:
		return documentLevel(&b.Config)
	case PutObject:
		return documentLevel(&b.Config)
	case PutControl:
		return b.level()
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
	if err := checkDeclared(b); err != nil {
		return err
	}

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
	if err := checkDeclared(b); err != nil {
		return err
	}

	what, level := KindOf(b), requiredLevel(b)
	if outside := needsResolution(s, b); outside != "" {
		what, level = outside, feature.Roles
	}
	if granted := needsGrants(b); granted != "" {
		what, level = granted, feature.Grants
	}
	if _, ok := b.(EndAccess); ok {
		what = "ending a person's sessions or tokens by name"
	}
	if m, ok := b.(PutMember); ok && m.Witness {
		what = "a witness"
	}
	if m, ok := b.(PutMember); ok && m.Edge {
		what = "an edge"
	}
	if t, ok := b.(PutToken); ok && t.Role == policy.RoleDrainStatus {
		what, level = "the role "+t.Role, feature.Tail
	}
	if t, ok := b.(PutToken); ok && t.Role == policy.RoleObserver {
		what, level = "the role "+t.Role, feature.Evidence
	}
	if t, ok := b.(PutToken); ok && t.Role == policy.RoleAgent {
		what, level = "the role "+t.Role, feature.AgentTokens
	}
	if t, ok := b.(PutToken); ok && t.Role == policy.RoleSidecar {
		what, level = "the role "+t.Role, feature.Sidecars
	}
	if scope := grantedScope(b, "monitor"); scope != "" {
		what, level = scope, feature.MonitorScopes
	}
	if scope := grantedScope(b, "reboot"); scope != "" {
		what, level = scope, feature.Reboots
	}
	if r, ok := b.(Restore); ok && r.SkipAccess {
		what, level = "leaving out tokens and users on a new cluster", feature.AgentTokens
	}
	if c, ok := b.(PutControl); ok && policy.TargetKind(c.Target) == policy.TargetAddress {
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
			level = max(level, requiredLevel(c.Body))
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

// requiredLevel returns the feature level that a body needs.
func requiredLevel(b Body) int { return kindOf(b).level(b) }

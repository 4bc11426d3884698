package change

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// Change is one write to the state: an envelope of metadata, and a body.
type Change struct {
	Request string  // idempotency key, chosen by the client or the node
	Actor   string  // a token's ID, or a node's label for the leader's duties
	From    string  // the caller's address, for the audit log
	Clock   int64   // set by the leader, in nanoseconds
	IfMatch *uint64 // the revision the change is based on; a mismatch is policy.Stale
	Reason  string  // for the audit log
	// Override names the safety rules that the change may break. The actor must still be an admin when the change is
	// applied.
	Override []string      // from policy.FeatureDrill
	Scopes   policy.Scopes // what the actor may change, checked on apply; empty means everything
	Syntax   Syntax        // set by the proposing node
	Body     Body
}

// Body is the kind-specific part of a change, such as [PutZone].
type Body interface {
	apply(tx *txn) error
}

// kind maps a Body type to its name and version in the log.
type kind struct {
	name    string
	version int // of the body's encoding
	empty   func() Body
}

// kinds lists every kind of change. A body is encoded as JSON unless it implements binaryBody. Entries are never
// renamed, and a new encoding raises the version.
var kinds = []kind{
	{"cluster.init", 1, func() Body { return new(InitCluster) }},
	{"feature.raise", 1, func() Body { return new(RaiseFeature) }},
	{"member.put", 1, func() Body { return new(PutMember) }},
	{"member.delete", 1, func() Body { return new(DeleteMember) }},
	{"zone.put", 1, func() Body { return new(PutZone) }},
	{"zone.delete", 1, func() Body { return new(DeleteZone) }},
	{"zone.edit", 1, func() Body { return new(EditZone) }},
	{"zone.fetch", 1, func() Body { return new(RecordFetches) }},
	{"secondary.refresh", 1, func() Body { return new(RefreshZone) }},
	{"secondary.remove", 1, func() Body { return new(RemoveSecondary) }},
	{"catalog.approve", 1, func() Body { return new(ApproveCatalog) }},
	{"catalog.admit", 1, func() Body { return new(AdmitMember) }},
	{"backup.create", 1, func() Body { return new(NoteBackup) }},
	{"secret.bind", 1, func() Body { return new(BindSecret) }},
	{"dnssec.sign", 1, func() Body { return new(SignZone) }},
	{"dnssec.roll", 1, func() Body { return new(RollKeys) }},
	{"dnssec.foreign", 1, func() Body { return new(EditForeignKeys) }},
	{"dnssec.unsign", 1, func() Body { return new(UnsignZone) }},
	{"dnssec.export", 1, func() Body { return new(NoteKeyExport) }},
	{"dnssec.step", 1, func() Body { return new(StepSignings) }},
	{"config.put", 1, func() Body { return new(PutConfig) }},
	{"control.put", 1, func() Body { return new(PutControl) }},
	{"control.delete", 1, func() Body { return new(DeleteControl) }},
	{"control.expire", 1, func() Body { return new(ExpireControls) }},
	{"verdicts.record", 1, func() Body { return new(RecordVerdicts) }},
	{"secret.put", 1, func() Body { return new(PutSecret) }},
	{"secret.delete", 1, func() Body { return new(DeleteSecret) }},
	{"tsig.put", 1, func() Body { return new(PutTSIGKey) }},
	{"tsig.edit", 1, func() Body { return new(EditTSIGKey) }},
	{"tsig.delete", 1, func() Body { return new(DeleteTSIGKey) }},
	{"zone.update", 1, func() Body { return new(UpdateZone) }},
	{"certificate.claim", 1, func() Body { return new(ClaimCertificate) }},
	{"certificate.finish", 1, func() Body { return new(FinishCertificate) }},
	{"stage.chunk", 1, func() Body { return new(StageChunk) }},
	{"stage.commit", 1, func() Body { return new(CommitStaged) }},
	{"cookies.roll", 1, func() Body { return new(RollCookies) }},             // from policy.FeatureCookies
	{"latency.put", 1, func() Body { return new(PutLatency) }},               // from policy.FeatureSteering
	{"load.put", 1, func() Body { return new(PutLoad) }},                     // likewise
	{"measured.expire", 1, func() Body { return new(ExpireMeasured) }},       // likewise
	{"verdict.resume", 1, func() Body { return new(ResumeEndpoint) }},        // from policy.FeatureHealth
	{"signal.put", 1, func() Body { return new(PutSignal) }},                 // likewise
	{"signal.delete", 1, func() Body { return new(DeleteSignal) }},           // likewise
	{"token.put", 1, func() Body { return new(PutToken) }},                   // from policy.FeatureAccess
	{"token.delete", 1, func() Body { return new(DeleteToken) }},             // likewise
	{"revision.rollback", 1, func() Body { return new(Rollback) }},           // from policy.FeatureReview
	{"object.put", 1, func() Body { return new(PutObject) }},                 // from policy.FeatureReview
	{"object.delete", 1, func() Body { return new(DeleteObject) }},           // likewise
	{"user.put", 1, func() Body { return new(PutUser) }},                     // from policy.FeatureReview
	{"user.update", 1, func() Body { return new(UpdateUser) }},               // likewise
	{"user.delete", 1, func() Body { return new(DeleteUser) }},               // likewise
	{"session.put", 1, func() Body { return new(PutSession) }},               // likewise
	{"session.touch", 1, func() Body { return new(TouchSessions) }},          // likewise
	{"session.delete", 1, func() Body { return new(DeleteSession) }},         // likewise
	{"oidc.put", 1, func() Body { return new(PutOIDC) }},                     // likewise
	{"notified.put", 1, func() Body { return new(PutNotified) }},             // likewise
	{"draft.put", 1, func() Body { return new(PutDraft) }},                   // from policy.FeatureReview
	{"draft.review", 1, func() Body { return new(ReviewDraft) }},             // likewise
	{"draft.publish", 1, func() Body { return new(PublishDraft) }},           // likewise
	{"draft.close", 1, func() Body { return new(CloseDraft) }},               // likewise
	{"canary.start", 1, func() Body { return new(StartCanary) }},             // likewise
	{"canary.end", 1, func() Body { return new(EndCanary) }},                 // likewise
	{"switch.put", 1, func() Body { return new(PutSwitch) }},                 // from policy.FeatureDrill
	{"switch.delete", 1, func() Body { return new(DeleteSwitch) }},           // likewise
	{"drill.start", 1, func() Body { return new(StartDrill) }},               // from policy.FeatureDrill
	{"drill.step", 1, func() Body { return new(StepDrill) }},                 // likewise
	{"drill.result", 1, func() Body { return new(SettleDrill) }},             // likewise
	{"drill.approve", 1, func() Body { return new(ApproveDrill) }},           // likewise
	{"drill.abort", 1, func() Body { return new(AbortDrill) }},               // likewise
	{"drill.schedule", 1, func() Body { return new(NoteSchedules) }},         // likewise
	{"report.put", 1, func() Body { return new(PutReport) }},                 // likewise
	{"state.restore", 1, func() Body { return new(Restore) }},                // from policy.FeatureRestore
	{"incidents.put", 1, func() Body { return new(PutIncidents) }},           // likewise
	{"serials.raise", 1, func() Body { return new(RaiseSerials) }},           // from policy.FeatureZones
	{"resolutions.record", 1, func() Body { return new(RecordResolutions) }}, // from policy.FeatureRoles
	{"primaries.step", 1, func() Body { return new(StepPrimaries) }},         // likewise
	{"switchover.failed", 1, func() Body { return new(FailSwitchover) }},     // likewise
	{"cluster.recover", 1, func() Body { return new(RecoverCluster) }},       // never in a log
	{"batch", 1, func() Body { return new(Batch) }},
}

// kindOf returns the entry in kinds for a body, which may be a value or a pointer.
func kindOf(b Body) (kind, error) {
	t := reflect.TypeOf(b)
	for _, k := range kinds {
		e := reflect.TypeOf(k.empty())
		if t == e || t == e.Elem() {
			return k, nil
		}
	}
	return kind{}, fmt.Errorf("change: %T is in no table of kinds", b)
}

// KindOf returns the name of a body's kind, such as "zone.put".
func KindOf(b Body) string {
	k, err := kindOf(b)
	if err != nil {
		return "unknown"
	}
	return k.name
}

// Admit returns an error if the body needs a feature level that the cluster has not enabled. An older node that finds
// such a change in its log must stop, so code that proposes for an operator calls [Proposable] first. Only the node
// that receives the write checks, and not the leader: the level only rises, so a node that lags may reject too much but
// never too little.
func Admit(s *policy.State, b Body) error {
	level := requiredLevel(b)
	if s.Feature >= level {
		return nil
	}
	for _, m := range s.Members.All {
		if m.Feature < level {
			return policy.Errorf(policy.Conflict, "%s needs feature level %d on every node, and node %s is at %d: upgrade it", KindOf(b), level, m.Node, m.Feature)
		}
	}
	return policy.Errorf(policy.Conflict, "%s needs feature level %d, and the cluster is at %d; the leader raises it within seconds: try again", KindOf(b), level, s.Feature)
}

// Proposable is like [Admit] for the proposing node, but checks more cases and tells the operator how to upgrade.
// Admit's results and wording cannot change, because they are in the states of running clusters.
func Proposable(s *policy.State, b Body) error {
	what, level := KindOf(b), requiredLevel(b)
	if outside := needsResolution(s, b); outside != "" {
		what, level = outside, policy.FeatureRoles
	}
	if granted := needsGrants(b); granted != "" {
		what, level = granted, policy.FeatureGrants
	}
	if s.Feature < policy.FeatureFailover && objectLevel(s, b) >= policy.FeatureFailover {
		level = policy.FeatureFailover
	}
	if d, ok := b.(PutDraft); ok && s.Feature < policy.FeatureFailover { // an older node could not read its keys
		if c, err := decodeKinds(d.Body, draftable); err == nil {
			level = max(level, requiredLevel(c.Body))
		}
	}
	if s.Feature >= level {
		return nil
	}
	if able, behind := s.Able(); able < level {
		return policy.Errorf(policy.Conflict, "%s needs feature level %d on every node, but %s supports only level %d; upgrade, then run meridian cluster upgrade",
			what, level, strings.Join(behind, ", "), able)
	}
	return policy.Errorf(policy.Conflict, "%s needs feature level %d, but the cluster is at %d; every node supports a higher level, so run meridian cluster upgrade", what, level, s.Feature)
}

// memberLevel returns the feature level that a member's settings need.
func memberLevel(m policy.Member) int {
	if m.Absent {
		return policy.FeatureRestore
	}
	if m.Agent || m.Budget != 0 {
		return policy.FeatureHealth
	}
	return 0
}

// requiredLevel returns the feature level that a body needs.
func requiredLevel(b Body) (level int) {
	switch b := b.(type) {
	case interface{ level() int }:
		return b.level()
	case PutLatency, *PutLatency, PutLoad, *PutLoad, ExpireMeasured, *ExpireMeasured:
		return policy.FeatureSteering
	case ResumeEndpoint, *ResumeEndpoint, PutSignal, *PutSignal, DeleteSignal, *DeleteSignal:
		return policy.FeatureHealth
	case PutUser, *PutUser, UpdateUser, *UpdateUser, DeleteUser, *DeleteUser, PutSession, *PutSession, TouchSessions, *TouchSessions,
		DeleteSession, *DeleteSession:
		return policy.FeatureReview
	case PutOIDC:
		if b.OIDC != nil && b.OIDC.TrustEmail {
			return policy.FeatureRestore
		}
		return policy.FeatureReview
	case *PutOIDC:
		return requiredLevel(*b)
	case PutToken:
		if len(b.Scopes) > 0 {
			return policy.FeatureReview
		}
		return policy.FeatureAccess
	case *PutToken:
		return requiredLevel(*b)
	case DeleteToken, *DeleteToken:
		return policy.FeatureAccess
	case Rollback, *Rollback, DeleteObject, *DeleteObject, PutNotified, *PutNotified,
		ReviewDraft, *ReviewDraft, PublishDraft, *PublishDraft, CloseDraft, *CloseDraft, EndCanary, *EndCanary:
		return policy.FeatureReview
	case PutSwitch, *PutSwitch, DeleteSwitch, *DeleteSwitch:
		return policy.FeatureDrill
	case StartCanary:
		level = policy.FeatureReview
		for _, text := range b.AbortWhen {
			level = max(level, policy.ConditionFeature(text))
		}
	case *StartCanary:
		return requiredLevel(*b)
	case StartDrill, *StartDrill, StepDrill, *StepDrill, SettleDrill, *SettleDrill, ApproveDrill, *ApproveDrill, AbortDrill, *AbortDrill,
		NoteSchedules, *NoteSchedules, PutReport, *PutReport:
		return policy.FeatureDrill
	case Restore, *Restore, PutIncidents, *PutIncidents:
		return policy.FeatureRestore
	case RecordResolutions, *RecordResolutions, StepPrimaries, *StepPrimaries, FailSwitchover, *FailSwitchover:
		return policy.FeatureRoles
	case PutMember:
		return memberLevel(b.Member)
	case *PutMember:
		return memberLevel(b.Member)
	case PutConfig:
		return b.Config.Feature()
	case *PutConfig:
		return b.Config.Feature()
	case PutControl:
		return b.requiredLevel()
	case *PutControl:
		return b.requiredLevel()
	case DeleteControl:
		if b.Over != 0 {
			return policy.FeatureDrill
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

package change

import (
	"fmt"
	"reflect"

	"github.com/meridian-gtm/meridian/policy"
)

// Change is one write to the state: an envelope of metadata, and a body.
type Change struct {
	Request string        // idempotency key, chosen by the client or the node
	Actor   string        // a token's ID, or a node's label for the leader's duties
	Person  policy.Person // behind Actor; ignored below feature.Subjects
	From    string        // the caller's address, for the audit log
	Clock   int64         // set by the leader, in nanoseconds
	IfMatch *uint64       // the revision the change is based on; a mismatch is apierr.Stale
	Reason  string        // for the audit log
	// Override names the safety rules that the change may break. The actor must still be an admin when the change is
	// applied.
	Override []string      // from feature.Drill
	Scopes   policy.Scopes // what the actor may change, checked on apply; empty means everything
	Syntax   Syntax        // set by the proposing node
	Loads    *LoadCheck    // set by the proposing node; may be nil
	Undoes   uint64        // the revision whose inverse the body is, or 0; set by the proposing node
	Body     Body
}

// login returns who makes the change.
func (c *Change) login() policy.Login { return policy.Login{Actor: c.Actor, Person: c.Person} }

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
	{"member.confirm-stopped", 1, func() Body { return new(ConfirmStopped) }},
	{"member.shutdown", 1, func() Body { return new(ReportShutdown) }},
	{"member.return", 1, func() Body { return new(EndStop) }},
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
	{"dnssec.override", 1, func() Body { return new(OverrideSigningWait) }},
	{"dnssec.step", 1, func() Body { return new(StepSignings) }},
	{"config.put", 1, func() Body { return new(PutConfig) }},
	{"control.put", 1, func() Body { return new(PutControl) }},
	{"control.delete", 1, func() Body { return new(DeleteControl) }},
	{"control.expire", 1, func() Body { return new(ExpireControls) }},
	{"verdicts.record", 1, func() Body { return new(RecordVerdicts) }},
	{"promotions.adopt", 1, func() Body { return new(AdoptPromotions) }},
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
	{"cookies.roll", 1, func() Body { return new(RollCookies) }},             // from feature.Cookies
	{"latency.put", 1, func() Body { return new(PutLatency) }},               // from feature.Steering
	{"load.put", 1, func() Body { return new(PutLoad) }},                     // likewise
	{"measured.expire", 1, func() Body { return new(ExpireMeasured) }},       // likewise
	{"verdict.resume", 1, func() Body { return new(ResumeEndpoint) }},        // from feature.Health
	{"signal.put", 1, func() Body { return new(PutSignal) }},                 // likewise
	{"signal.delete", 1, func() Body { return new(DeleteSignal) }},           // likewise
	{"token.put", 1, func() Body { return new(PutToken) }},                   // from feature.Access
	{"token.delete", 1, func() Body { return new(DeleteToken) }},             // likewise
	{"revision.rollback", 1, func() Body { return new(Rollback) }},           // from feature.Review
	{"object.put", 1, func() Body { return new(PutObject) }},                 // from feature.Review
	{"object.delete", 1, func() Body { return new(DeleteObject) }},           // likewise
	{"user.put", 1, func() Body { return new(PutUser) }},                     // from feature.Review
	{"user.update", 1, func() Body { return new(UpdateUser) }},               // likewise
	{"user.delete", 1, func() Body { return new(DeleteUser) }},               // likewise
	{"session.put", 1, func() Body { return new(PutSession) }},               // likewise
	{"session.touch", 1, func() Body { return new(TouchSessions) }},          // likewise
	{"session.delete", 1, func() Body { return new(DeleteSession) }},         // likewise
	{"oidc.put", 1, func() Body { return new(PutOIDC) }},                     // likewise
	{"notified.put", 1, func() Body { return new(PutNotified) }},             // likewise
	{"draft.put", 1, func() Body { return new(PutDraft) }},                   // from feature.Review
	{"draft.review", 1, func() Body { return new(ReviewDraft) }},             // likewise
	{"draft.publish", 1, func() Body { return new(PublishDraft) }},           // likewise
	{"draft.close", 1, func() Body { return new(CloseDraft) }},               // likewise
	{"canary.start", 1, func() Body { return new(StartCanary) }},             // likewise
	{"canary.end", 1, func() Body { return new(EndCanary) }},                 // likewise
	{"switch.put", 1, func() Body { return new(PutSwitch) }},                 // from feature.Drill
	{"switch.delete", 1, func() Body { return new(DeleteSwitch) }},           // likewise
	{"drill.start", 1, func() Body { return new(StartDrill) }},               // from feature.Drill
	{"drill.step", 1, func() Body { return new(StepDrill) }},                 // likewise
	{"drill.result", 1, func() Body { return new(SettleDrill) }},             // likewise
	{"drill.approve", 1, func() Body { return new(ApproveDrill) }},           // likewise
	{"drill.abort", 1, func() Body { return new(AbortDrill) }},               // likewise
	{"drill.schedule", 1, func() Body { return new(NoteSchedules) }},         // likewise
	{"report.put", 1, func() Body { return new(PutReport) }},                 // likewise
	{"state.restore", 1, func() Body { return new(Restore) }},                // from feature.Restore
	{"incidents.put", 1, func() Body { return new(PutIncidents) }},           // likewise
	{"serials.raise", 1, func() Body { return new(RaiseSerials) }},           // from feature.Zones
	{"resolutions.record", 1, func() Body { return new(RecordResolutions) }}, // from feature.Roles
	{"primaries.step", 1, func() Body { return new(StepPrimaries) }},         // likewise
	{"switchover.failed", 1, func() Body { return new(FailSwitchover) }},     // likewise
	{"shedding.step", 1, func() Body { return new(StepShedding) }},           // from feature.Shedding
	{"beacons.record", 1, func() Body { return new(RecordBeacons) }},         // from feature.Beacons
	{"weights.record", 1, func() Body { return new(RecordWeights) }},         // from feature.Forecasts
	{"logs.remember", 1, func() Body { return new(RememberLogs) }},           // from feature.Evidence
	{"source.forget", 1, func() Body { return new(ForgetSource) }},           // likewise
	{"load.retract", 1, func() Body { return new(RetractLoad) }},             // likewise
	{"cluster.step-down", 1, func() Body { return new(NoteStepDown) }},       // likewise
	{"endpoint.put", 1, func() Body { return new(PutEndpoint) }},             // from feature.Owners
	{"endpoint.delete", 1, func() Body { return new(DeleteEndpoint) }},       // likewise
	{"probe.trial", 1, func() Body { return new(NoteTrial) }},                // from feature.KeepNames
	{"drill.outage", 1, func() Body { return new(StartOutage) }},             // from feature.Outages
	{"drill.detect", 1, func() Body { return new(DetectOutage) }},            // likewise
	{"drill.judge", 1, func() Body { return new(JudgeDrill) }},               // likewise
	{"entries.record", 1, func() Body { return new(RecordEntryPoints) }},     // from feature.Bypasses
	{"bypass.dismiss", 1, func() Body { return new(DismissBypass) }},         // likewise
	{"schedules.resume", 1, func() Body { return new(ResumeSchedules) }},     // likewise
	{"failover.start", 1, func() Body { return new(StartFailover) }},         // from feature.Failovers
	{"failover.retry", 1, func() Body { return new(RetryStep) }},             // likewise
	{"failover.skip", 1, func() Body { return new(SkipStep) }},               // likewise
	{"drill.progress", 1, func() Body { return new(NoteProgress) }},          // from feature.RealRuns
	{"session.copy", 1, func() Body { return new(CopySession) }},             // from feature.Leavers
	{"access.end", 1, func() Body { return new(EndAccess) }},                 // likewise
	{"token.touch", 1, func() Body { return new(TouchToken) }},               // from feature.Nodes
	{"address.keep", 1, func() Body { return new(KeepAddress) }},             // likewise
	{"endpoint.expire", 1, func() Body { return new(ExpireEndpoint) }},       // from feature.Endpoints
	{"control.end", 1, func() Body { return new(EndDrains) }},                // likewise
	{"failing.put", 1, func() Body { return new(PutReceiverFailure) }},       // from feature.Receipts
	{"passphrase.put", 1, func() Body { return new(PutPassphrase) }},         // from feature.AgentTokens
	{"member.key", 1, func() Body { return new(PutMemberKey) }},              // from feature.MemberKeys
	{"rekey.start", 1, func() Body { return new(StartRekey) }},               // likewise
	{"rekey.step", 1, func() Body { return new(StepRekey) }},                 // likewise
	{"rekey.reseal", 1, func() Body { return new(ResealValues) }},            // likewise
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

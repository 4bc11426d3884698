package change

import (
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// init declares every kind of change, with its name and the version of its encoding in the log. A name is never changed
// or reused, and a new encoding raises the version. A body is encoded as JSON unless it has MarshalBinary.
//
// The table cannot initialize a variable, because the traits of a batch refer to those of its parts.
func init() {
	// The cluster and its members.
	declare("cluster.init", 1, traits[InitCluster]{})
	declare("cluster.step-down", 1, traits[NoteStepDown]{
		level:   feature.Evidence,
		subject: func(b NoteStepDown) string { return "member/" + b.Leader },
		flags:   alwaysAudited,
	})
	declare("cluster.recover", 1, traits[RecoverCluster]{
		subject: func(b RecoverCluster) string { return "member/" + b.Member.ID },
	})
	declare("feature.raise", 1, traits[RaiseFeature]{})
	declare("member.put", 1, traits[PutMember]{
		levelOf: PutMember.level,
		subject: func(b PutMember) string { return "member/" + b.ID },
		flags:   legacyLevel,
	})
	declare("member.delete", 1, traits[DeleteMember]{
		subject: func(b DeleteMember) string { return "member/" + b.ID },
	})
	declare("member.confirm-stopped", 1, traits[ConfirmStopped]{
		level:   feature.Witnesses,
		subject: ConfirmStopped.subject,
		flags:   alwaysAudited,
	})
	declare("member.shutdown", 1, traits[ReportShutdown]{
		level:   feature.Witnesses,
		subject: func(b ReportShutdown) string { return "member/" + b.ID },
	})
	declare("member.return", 1, traits[EndStop]{
		level:   feature.Witnesses,
		subject: func(b EndStop) string { return "member/" + b.ID },
	})
	declare("member.key", 1, traits[PutMemberKey]{level: feature.MemberKeys, flags: unaudited})
	declare("address.keep", 1, traits[KeepAddress]{
		level:   feature.Nodes,
		subject: func(b KeepAddress) string { return "former-address/" + b.Host },
		flags:   alwaysAudited,
	})
	declare("rekey.start", 1, traits[StartRekey]{level: feature.MemberKeys})
	declare("rekey.step", 1, traits[StepRekey]{
		level:   feature.MemberKeys,
		subject: func(b StepRekey) string { return "rekey/" + string(b.To) },
		flags:   alwaysAudited | legacyLevel,
	})
	declare("rekey.reseal", 1, traits[ResealValues]{level: feature.MemberKeys, flags: unaudited})

	// Backups.
	declare("backup.create", 1, traits[NoteBackup]{
		level:   feature.Grants,
		subject: func(b NoteBackup) string { return "backup/" + b.Node },
		flags:   alwaysAudited,
	})
	declare("passphrase.put", 1, traits[PutPassphrase]{level: feature.AgentTokens})
	declare("passphrase.show", 1, traits[ShowPassphrase]{level: feature.ClusterPassphrase, flags: alwaysAudited})
	declare("state.restore", 1, traits[Restore]{
		level:   feature.Restore,
		subject: func(b Restore) string { return "backup/" + b.Of },
		flags:   grows | removesNames,
	})
	declare("schedules.resume", 1, traits[ResumeSchedules]{level: feature.Bypasses, flags: alwaysAudited})

	// Changes that hold others.
	declare("batch", 1, traits[Batch]{
		levelOf: Batch.level,
		scopes:  checkedInside,
		urgent:  Batch.urgent,
		flags:   draftable | legacyLevel,
	})
	declare("stage.chunk", 1, traits[StageChunk]{scopes: checkedInside, flags: unaudited})
	declare("stage.commit", 1, traits[CommitStaged]{scopes: checkedInside, flags: grows})

	// Zones.
	declare("zone.put", 1, traits[PutZone]{subject: PutZone.subject, scopes: PutZone.scopes, flags: grows | batchable})
	declare("zone.delete", 1, traits[DeleteZone]{
		subject: func(b DeleteZone) string { return "zone/" + b.Name.String() },
		scopes:  subjectScope,
		flags:   batchable | removesNames,
	})
	declare("zone.edit", 1, traits[EditZone]{
		subject: func(b EditZone) string { return "zone/" + b.Zone.String() },
		scopes:  subjectScope,
		urgent:  EditZone.urgent,
		flags:   grows | batchable,
	})
	declare("zone.fetch", 1, traits[RecordFetches]{
		level:  feature.Zones,
		urgent: always,
		flags:  grows | unaudited | removesNames | legacyLevel,
	})
	declare("zone.update", 1, traits[UpdateZone]{
		level:   feature.Zones,
		subject: func(b UpdateZone) string { return "zone/" + b.Zone.String() },
		urgent:  UpdateZone.urgent,
		flags:   grows | legacyLevel,
	})
	declare("secondary.refresh", 1, traits[RefreshZone]{
		level:   feature.Zones,
		subject: func(b RefreshZone) string { return secondaryPrefix + b.Zone.String() },
		flags:   legacyLevel,
	})
	declare("secondary.remove", 1, traits[RemoveSecondary]{
		level:   feature.Zones,
		subject: func(b RemoveSecondary) string { return secondaryPrefix + b.Zone.String() },
		flags:   removesNames | legacyLevel,
	})
	declare("catalog.approve", 1, traits[ApproveCatalog]{
		level:   feature.Zones,
		subject: func(b ApproveCatalog) string { return secondaryPrefix + b.Catalog.String() },
		flags:   removesNames | legacyLevel,
	})
	declare("catalog.admit", 1, traits[AdmitMember]{
		level:   feature.Grants,
		subject: func(b AdmitMember) string { return secondaryPrefix + b.Zone.String() },
		flags:   removesNames,
	})
	declare("serials.raise", 1, traits[RaiseSerials]{level: feature.Zones, flags: unaudited})
	declare("tsig.put", 1, traits[PutTSIGKey]{
		level:   feature.Zones,
		subject: func(b PutTSIGKey) string { return tsigPrefix + b.Key.Name.String() },
	})
	declare("tsig.edit", 1, traits[EditTSIGKey]{
		level:   feature.Zones,
		subject: func(b EditTSIGKey) string { return tsigPrefix + b.Name.String() },
		flags:   legacyLevel,
	})
	declare("tsig.delete", 1, traits[DeleteTSIGKey]{
		level:   feature.Zones,
		subject: func(b DeleteTSIGKey) string { return tsigPrefix + b.Name.String() },
		flags:   legacyLevel,
	})
	declare("cookies.roll", 1, traits[RollCookies]{flags: unaudited})
	declare("certificate.claim", 1, traits[ClaimCertificate]{
		level:   feature.Zones,
		subject: func(b ClaimCertificate) string { return "certificate/" + b.ID },
	})
	declare("certificate.finish", 1, traits[FinishCertificate]{
		level:   feature.Zones,
		subject: func(b FinishCertificate) string { return "certificate/" + b.ID },
		flags:   legacyLevel,
	})

	// DNSSEC.
	declare("dnssec.sign", 1, traits[SignZone]{
		levelOf: SignZone.level,
		subject: func(b SignZone) string { return "zone/" + b.Policy.Name.String() },
		scopes:  subjectScope,
		flags:   skipsKeyReview,
	})
	declare("dnssec.roll", 1, traits[RollKeys]{
		level:   feature.Zones,
		subject: func(b RollKeys) string { return "zone/" + b.Zone.String() },
		scopes:  subjectScope,
		flags:   draftable | legacyLevel,
	})
	declare("dnssec.foreign", 1, traits[EditForeignKeys]{
		level:   feature.Zones,
		subject: func(b EditForeignKeys) string { return "zone/" + b.Zone.String() },
		flags:   skipsKeyReview | legacyLevel,
	})
	declare("dnssec.unsign", 1, traits[UnsignZone]{
		level:   feature.Zones,
		subject: func(b UnsignZone) string { return "zone/" + b.Zone.String() },
		scopes:  subjectScope,
		flags:   draftable | legacyLevel,
	})
	declare("dnssec.export", 1, traits[NoteKeyExport]{
		level:   feature.Guards,
		subject: func(b NoteKeyExport) string { return "zone/" + b.Zone.String() },
		flags:   alwaysAudited,
	})
	declare("dnssec.override", 1, traits[OverrideSigningWait]{
		level:   feature.Moves,
		subject: func(b OverrideSigningWait) string { return "zone/" + b.Zone.String() },
		flags:   skipsKeyReview,
	})
	declare("dnssec.step", 1, traits[StepSignings]{level: feature.Zones, flags: legacyLevel})

	// The configuration.
	declare("config.put", 1, traits[PutConfig]{
		levelOf: PutConfig.level,
		scopes:  configScopes,
		flags:   grows | batchable | scopedByDiff | legacyLevel,
	})
	declare("object.put", 1, traits[PutObject]{
		levelOf: PutObject.level,
		subject: PutObject.subject,
		scopes:  objectScopes,
		flags:   grows | batchable | legacyLevel,
	})
	declare("object.delete", 1, traits[DeleteObject]{
		levelOf: DeleteObject.level,
		subject: DeleteObject.subject,
		scopes:  objectScopes,
		flags:   batchable | removesNames | legacyLevel,
	})
	declare("endpoint.put", 1, traits[PutEndpoint]{
		levelOf: PutEndpoint.level,
		subject: func(b PutEndpoint) string { return "pool/" + b.Pool },
		scopes:  endpointScopes,
		urgent:  always,
		flags:   grows | batchable,
	})
	declare("endpoint.delete", 1, traits[DeleteEndpoint]{
		level:   feature.Owners,
		subject: func(b DeleteEndpoint) string { return "pool/" + b.Pool },
		scopes:  endpointScopes,
		flags:   batchable | removesNames,
	})
	declare("endpoint.expire", 1, traits[ExpireEndpoint]{
		level:   feature.Endpoints,
		subject: func(b ExpireEndpoint) string { return "pool/" + b.Pool },
	})
	declare("revision.rollback", 1, traits[Rollback]{
		level:  feature.Review,
		scopes: Rollback.scopes,
		flags:  grows | draftable | scopedByDiff,
	})
	declare("secret.bind", 1, traits[BindSecret]{
		level:   feature.Grants,
		subject: func(b BindSecret) string { return "secret/" + b.Name },
	})
	declare("secret.put", 1, traits[PutSecret]{
		subject: func(b PutSecret) string { return "secret/" + b.Name },
		urgent:  always,
		flags:   grows,
	})
	declare("secret.delete", 1, traits[DeleteSecret]{
		subject: func(b DeleteSecret) string { return "secret/" + b.Name },
	})
	// A trial is proposed without scopes, once the change that is tried has passed them.
	declare("probe.trial", 1, traits[NoteTrial]{level: feature.KeepNames, flags: alwaysAudited})

	// Drafts.
	declare("draft.put", 1, traits[PutDraft]{levelOf: PutDraft.level, subject: PutDraft.subject, flags: grows})
	declare("draft.review", 1, traits[ReviewDraft]{
		level:   feature.Review,
		subject: func(b ReviewDraft) string { return "draft/" + b.ID },
	})
	declare("draft.publish", 1, traits[PublishDraft]{
		level:   feature.Review,
		subject: func(b PublishDraft) string { return "draft/" + b.ID },
		flags:   grows,
	})
	declare("draft.close", 1, traits[CloseDraft]{
		level:   feature.Review,
		subject: func(b CloseDraft) string { return "draft/" + b.ID },
	})
	declare("canary.start", 1, traits[StartCanary]{
		levelOf: StartCanary.level,
		subject: func(b StartCanary) string { return "draft/" + b.ID },
		flags:   grows,
	})
	declare("canary.end", 1, traits[EndCanary]{
		level:   feature.Review,
		subject: func(b EndCanary) string { return "draft/" + b.ID },
	})

	// Controls.
	declare("control.put", 1, traits[PutControl]{
		levelOf: PutControl.level,
		subject: func(b PutControl) string { return b.Target },
		scopes:  PutControl.scopes,
		flags:   batchable | movesClients | legacyLevel,
	})
	declare("control.delete", 1, traits[DeleteControl]{
		levelOf: DeleteControl.level,
		subject: func(b DeleteControl) string { return "control/" + b.ID },
		scopes:  DeleteControl.scopes,
		flags:   batchable,
	})
	declare("control.expire", 1, traits[ExpireControls]{flags: movesClients})
	declare("control.end", 1, traits[EndDrains]{level: feature.Endpoints})
	declare("switch.put", 1, traits[PutSwitch]{
		level:   feature.Drill,
		subject: func(b PutSwitch) string { return "switch/" + b.Name },
	})
	declare("switch.delete", 1, traits[DeleteSwitch]{
		level:   feature.Drill,
		subject: func(b DeleteSwitch) string { return "switch/" + b.Name },
	})

	// Health.
	declare("verdicts.record", 1, traits[RecordVerdicts]{flags: unaudited})
	declare("verdict.resume", 1, traits[ResumeEndpoint]{
		level:   feature.Health,
		subject: func(b ResumeEndpoint) string { return b.Endpoint },
		scopes:  subjectScope,
		flags:   legacyLevel,
	})
	declare("signal.put", 1, traits[PutSignal]{level: feature.Health, scopes: PutSignal.scopes, flags: unaudited})
	declare("signal.delete", 1, traits[DeleteSignal]{
		level:   feature.Health,
		subject: func(b DeleteSignal) string { return "signal/" + b.Name },
		scopes:  DeleteSignal.scopes,
	})
	declare("resolutions.record", 1, traits[RecordResolutions]{level: feature.Roles, flags: unaudited})
	declare("promotions.adopt", 1, traits[AdoptPromotions]{level: feature.Promotions, flags: unaudited | legacyLevel})
	declare("primaries.step", 1, traits[StepPrimaries]{level: feature.Roles, flags: unaudited})
	declare("switchover.failed", 1, traits[FailSwitchover]{level: feature.Roles, flags: unaudited})
	declare("entries.record", 1, traits[RecordEntryPoints]{level: feature.Bypasses, flags: unaudited})
	declare("bypass.dismiss", 1, traits[DismissBypass]{
		level:   feature.Bypasses,
		subject: func(b DismissBypass) string { return "bypass/" + b.Name },
		flags:   alwaysAudited,
	})

	// Measurements.
	declare("latency.put", 1, traits[PutLatency]{
		level:  feature.Steering,
		scopes: PutLatency.scopes,
		flags:  grows | unaudited,
	})
	declare("load.put", 1, traits[PutLoad]{level: feature.Steering, scopes: PutLoad.scopes, flags: unaudited})
	declare("load.retract", 1, traits[RetractLoad]{
		level:   feature.Evidence,
		subject: func(b RetractLoad) string { return b.Target },
		scopes:  subjectScope,
	})
	declare("measured.expire", 1, traits[ExpireMeasured]{level: feature.Steering, flags: unaudited})
	declare("shedding.step", 1, traits[StepShedding]{level: feature.Shedding, flags: unaudited})
	declare("beacons.record", 1, traits[RecordBeacons]{level: feature.Beacons, flags: unaudited})
	declare("weights.record", 1, traits[RecordWeights]{level: feature.Forecasts, flags: unaudited})
	declare("logs.remember", 1, traits[RememberLogs]{levelOf: RememberLogs.level, flags: unaudited})
	declare("source.forget", 1, traits[ForgetSource]{
		level:   feature.Evidence,
		subject: func(b ForgetSource) string { return "source/" + b.ID },
		scopes:  ForgetSource.scopes,
	})

	// Drills and failovers.
	declare("drill.start", 1, traits[StartDrill]{
		level:   feature.Drill,
		subject: func(b StartDrill) string { return "drill-plan/" + b.Plan },
	})
	declare("drill.step", 1, traits[StepDrill]{
		level:   feature.Drill,
		subject: func(b StepDrill) string { return "drill/" + b.ID },
		flags:   movesClients,
	})
	declare("drill.result", 1, traits[SettleDrill]{
		level:   feature.Drill,
		subject: func(b SettleDrill) string { return "drill/" + b.ID },
		flags:   movesClients,
	})
	declare("drill.approve", 1, traits[ApproveDrill]{
		level:   feature.Drill,
		subject: func(b ApproveDrill) string { return "drill/" + b.ID },
		flags:   movesClients,
	})
	declare("drill.abort", 1, traits[AbortDrill]{
		level:   feature.Drill,
		subject: func(b AbortDrill) string { return "drill/" + b.ID },
	})
	declare("drill.schedule", 1, traits[NoteSchedules]{level: feature.Drill, flags: unaudited})
	declare("drill.outage", 1, traits[StartOutage]{
		level:   feature.Outages,
		subject: func(b StartOutage) string { return drill.Abridge(b.Targets) },
	})
	declare("drill.detect", 1, traits[DetectOutage]{level: feature.Outages, flags: unaudited})
	declare("drill.judge", 1, traits[JudgeDrill]{
		level:   feature.Outages,
		subject: func(b JudgeDrill) string { return "drill/" + b.ID },
	})
	declare("drill.progress", 1, traits[NoteProgress]{
		level:   feature.RealRuns,
		subject: func(b NoteProgress) string { return "drill/" + b.ID },
		flags:   unaudited,
	})
	declare("failover.start", 1, traits[StartFailover]{
		level:   feature.Failovers,
		subject: func(b StartFailover) string { return "drill-plan/" + b.Plan },
	})
	declare("failover.retry", 1, traits[RetryStep]{
		level:   feature.Failovers,
		subject: func(b RetryStep) string { return "drill/" + b.ID },
	})
	declare("failover.skip", 1, traits[SkipStep]{
		level:   feature.Failovers,
		subject: func(b SkipStep) string { return "drill/" + b.ID },
	})
	declare("report.put", 1, traits[PutReport]{level: feature.Drill, flags: unaudited})

	// Notifications.
	declare("notified.put", 1, traits[PutNotified]{level: feature.Review, flags: unaudited})
	declare("failing.put", 1, traits[PutReceiverFailure]{level: feature.Receipts, flags: unaudited})
	declare("incidents.put", 1, traits[PutIncidents]{level: feature.Restore})

	// Access.
	declare("token.put", 1, traits[PutToken]{
		levelOf: PutToken.level,
		subject: func(b PutToken) string { return "token/" + b.ID },
	})
	declare("token.delete", 1, traits[DeleteToken]{
		level:   feature.Access,
		subject: func(b DeleteToken) string { return "token/" + b.ID },
	})
	declare("token.touch", 1, traits[TouchToken]{level: feature.Nodes, flags: unaudited})
	declare("user.put", 1, traits[PutUser]{
		level:   feature.Review,
		subject: func(b PutUser) string { return "user/" + b.Name },
	})
	declare("user.update", 1, traits[UpdateUser]{
		level:   feature.Review,
		subject: func(b UpdateUser) string { return "user/" + b.Name },
	})
	declare("user.delete", 1, traits[DeleteUser]{
		level:   feature.Review,
		subject: func(b DeleteUser) string { return "user/" + b.Name },
	})
	declare("session.put", 1, traits[PutSession]{level: feature.Review, flags: unaudited})
	declare("session.touch", 1, traits[TouchSessions]{level: feature.Review, flags: unaudited})
	declare("session.delete", 1, traits[DeleteSession]{level: feature.Review, flags: unaudited})
	declare("session.copy", 1, traits[CopySession]{level: feature.Leavers, flags: unaudited})
	declare("oidc.put", 1, traits[PutOIDC]{levelOf: PutOIDC.level})
	declare("access.end", 1, traits[EndAccess]{
		level:   feature.Leavers,
		subject: func(b EndAccess) string { return b.Actor },
	})
}

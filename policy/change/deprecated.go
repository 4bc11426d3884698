package change

import (
	"encoding/json"
	"io"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/backup"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [NonConfigEdits].
func Beside(was, is *policy.State) (list []auditlog.Edit) { return NonConfigEdits(was, is) }

// Deprecated: Use [AuditedValue].
func Current(s *policy.State, edit auditlog.Edit) json.RawMessage { return AuditedValue(s, edit) }

// Deprecated: Use [AtRevision].
func At(s *policy.State, revision uint64) (*policy.State, error) { return AtRevision(s, revision) }

// Deprecated: Use [CheckFeatureLevel].
func Admit(s *policy.State, b Body) error { return CheckFeatureLevel(s, b) }

// Deprecated: Use [CheckOverrideLevel].
func AdmitOverride(s *policy.State) error { return CheckOverrideLevel(s) }

// Deprecated: Use [CheckProposal].
func Proposable(s *policy.State, b Body) error { return CheckProposal(s, b) }

// Deprecated: Use [NeverConfigured].
func Fresh(s *policy.State) bool { return NeverConfigured(s) }

// Deprecated: Use [ShareZoneStructure].
func Relate(from, live *policy.State) { ShareZoneStructure(from, live) }

// Deprecated: Use [Restore.UncompressedSize].
func (b Restore) Heft() int { return b.UncompressedSize() }

// Deprecated: Use [ControlsDue].
func Overdue(s *policy.State, now int64) bool { return ControlsDue(s, now) }

// Deprecated: Use [RampStepsDue].
func Unsteady(s *policy.State, now int64) bool { return RampStepsDue(s, now) }

// Deprecated: Use [MeasurementsExpired].
func Outdated(s *policy.State, now int64) bool { return MeasurementsExpired(s, now) }

// Deprecated: Use [WithoutExpiredDrills].
func Undrilled(s *policy.State, now int64) *policy.State { return WithoutExpiredDrills(s, now) }

// Deprecated: Use [NextDrillDeadline].
func DrillEnds(s *policy.State, now int64) (at int64) { return NextDrillDeadline(s, now) }

// Deprecated: Use [CanaryDeadline].
func CanaryEnds(s *policy.State, node string) int64 { return CanaryDeadline(s, node) }

// Deprecated: Use [ValidationCache.ApplyDraft].
func Drafted(s *policy.State, v policy.Draft) (*policy.State, error) { return ApplyDraft(s, v) }

// Deprecated: Use [CanaryCache].
type Trial = CanaryCache

// Deprecated: Use [CanaryCache.ServedState].
func (t *Trial) Canaried(s *policy.State, node string, now int64) (*policy.State, error) {
	return t.ServedState(s, node, now)
}

// Deprecated: Use [CanaryCache.NextCanaryChange].
func (t *Trial) Canary(s *policy.State, v policy.Draft, now int64) Body {
	return t.NextCanaryChange(s, v, now)
}

// Deprecated: Use [NegativeTTLWarning].
func SlowDenial(s *policy.State, zone policy.Name) string { return NegativeTTLWarning(s, zone) }

// Deprecated: Use [SigningOf].
func Signed(s *policy.State, zone policy.Name) (*zonesign.Signing, error) { return SigningOf(s, zone) }

// Deprecated: Use [ExternalHostnames].
func Resolvable(s *policy.State) []policy.Name { return ExternalHostnames(s) }

// Deprecated: Use [UpdateZone.CheckGrant].
func (b UpdateZone) Granted(s *policy.State) error { return b.CheckGrant(s) }

// Deprecated: Use [DeleteLimit].
func GuardedDeletes(n int) int { return DeleteLimit(n) }

// Deprecated: Use [ReadBackupWithin].
func ReadBackup(in io.Reader, level int) (*policy.State, backup.Header, error) {
	return ReadBackupWithin(in, level, nil)
}

// Deprecated: Use [ValidationCache.ApplyDraft].
func ApplyDraft(s *policy.State, v policy.Draft) (*policy.State, error) {
	return (*ValidationCache)(nil).ApplyDraft(s, v)
}

// Deprecated: Use [ValidationCache.Inverse].
func Inverse(s *policy.State, revision uint64, force bool) (Batch, error) {
	return (*ValidationCache)(nil).Inverse(s, revision, force)
}

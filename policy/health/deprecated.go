package health

import "github.com/meridian-gtm/meridian/policy"

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [VantageReport].
type Heard = VantageReport

// Deprecated: Use [VantageLookup].
type Said = VantageLookup

// Deprecated: Use [Vantage].
type Assigned = Vantage

// Deprecated: Use [FailureTolerance].
func Spare(checks []policy.Check, reports []Heard, rule Rule) int {
	return FailureTolerance(checks, reports, rule)
}

// Deprecated: Use [TimeToChange].
func Near(s *policy.State, checks []policy.Check, only []bool, reports []Heard, rule Rule) map[string]policy.Duration {
	return TimeToChange(s, checks, only, reports, rule)
}

// Deprecated: Use [RemainingPenalty].
func Remembered(v policy.Verdict, now int64) policy.Duration { return RemainingPenalty(v, now) }

// Deprecated: Use [TruncateError].
func Clip(text string) string { return TruncateError(text) }

// Deprecated: Use [DownDomains].
func Domains(s *policy.State, down map[string]bool) map[string]string { return DownDomains(s, down) }

// Deprecated: Use [DownDomainsAssuming].
func DomainsAssuming(s *policy.State, down map[string]bool, assumed map[string]policy.Status) map[string]string {
	return DownDomainsAssuming(s, down, assumed)
}

// Deprecated: Use [ProbeRates].
func Rates(checks []policy.Check, of [][]int32, vantages []Assigned) []float64 {
	return ProbeRates(checks, of, vantages)
}

// Undetectable is like [UndetectableWithout], if no vantage abstains.
//
// Deprecated: Use [UndetectableWithout].
func Undetectable(s *policy.State) map[string]string { return UndetectableWithout(s, "") }

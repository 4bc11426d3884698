package health

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
)

// Limits that keep a large outage from adding load.
const (
	// MaxExtraRate is the most extra probes per second that a vantage sends to confirm failures. Bursts may use one
	// second's worth.
	MaxExtraRate = 200

	// VerdictSlot is the period in which the leader writes at most one entry of verdict changes.
	VerdictSlot = 200 * time.Millisecond

	// MaxEntryVerdicts and MaxEntryBytes limit the verdict changes in one log entry, so that it stays under 256 KiB and is
	// not split. The rest waits for the next slot.
	MaxEntryVerdicts = 500
	MaxEntryBytes    = 224 << 10

	// VerdictBytes and BallotBytes estimate the encoded size of a verdict change and of each of its ballots, without their
	// strings.
	VerdictBytes = 240
	BallotBytes  = 80
)

// ExtraProbeDelay returns how long the last of n extra probes waits if a vantage wants to send them all at once.
func ExtraProbeDelay(n int) units.Duration {
	return units.Duration(time.Duration(max(0, n-MaxExtraRate)) * time.Second / MaxExtraRate)
}

// VerdictDelay estimates how long the last of n verdicts waits if they all change at once.
func VerdictDelay(n, vantages int) units.Duration {
	const typicalID, typicalBallotText = 40, 40
	size := VerdictBytes + typicalID + vantages*(BallotBytes+typicalBallotText)
	perEntry := max(1, min(MaxEntryVerdicts, MaxEntryBytes/size))
	return units.Duration(time.Duration(max(0, n-1)/perEntry) * VerdictSlot)
}

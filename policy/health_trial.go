package policy

// The results of trying a check before it is stored.
const (
	TrialPassed  = "passed"
	TrialFailed  = "failed"
	TrialUnknown = "unknown" // no node could send the probe
	TrialSkipped = "skipped" // a trial does not cover such a check
)

// TrialResult is what the nodes found when they tried a check once.
type TrialResult struct {
	Result string
	Detail string // why it did not pass everywhere

	WrongRole   bool // a database server answered, but has another role than the monitor asks for
	NoSpareVote bool // it passed, but not on every node, and needs each of those on which it did
	TimedOut    bool // a node's probe ran out of time
	Partial     bool // it failed, but the vantages that took no part could outvote that
	Forbidden   bool // every vantage refuses to send the probe, because of its probing.allow
}

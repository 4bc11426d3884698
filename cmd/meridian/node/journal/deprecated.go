package journal

// This file keeps released names that have since been renamed or moved.

// Deprecated: Use [Journal.HighestIndex].
func (j *Journal) Reached() uint64 { return j.HighestIndex() }

// Deprecated: Use [Journal.LogLost].
func (j *Journal) Emptied() bool { return j.LogLost() }

// Deprecated: Use [Journal.Discard].
func (j *Journal) Forget() { j.Discard() }

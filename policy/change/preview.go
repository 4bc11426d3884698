package change

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// Preview returns the state that a change would produce. Unlike Apply, it records nothing,
// and a review rule only adds a warning: people need the preview before they create the draft.
func Preview(s *policy.State, c Change) (*policy.State, policy.Outcome, error) {
	var out policy.Outcome
	d := &making{State: stamp(s, s.Index+1, c.Clock), base: s, change: &c, outcome: &out, staged: new(Body), spent: map[string]bool{}}
	if err := d.judged(c.Body); err != nil {
		return nil, out, err
	}
	if err := d.reviewed(); err != nil {
		out.Warn(message.Coded(message.NeedsReview, "%v", err))
	}
	return d.State, out, nil
}

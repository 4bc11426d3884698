package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/renames"
)

// maxEscapeWarnings is how many of a change's escapes get a warning of their own.
const maxEscapeWarnings = 10

// followControls keeps the controls on the servers that a change renames, and warns of the servers that escape them. It must
// run when the configuration is complete, and before the safety check. Later calls do nothing.
func (tx *txn) followControls(before *policy.State) {
	if tx.sketching { // a sketch is not validated, so its templates may form a cycle
		return
	}
	if tx.transition != nil || tx.Feature < feature.Codes { // below that level, warnings are hashed
		return
	}
	if tx.registered == "" && !changesEndpoints(before, tx.State) {
		return
	}

	newcomers := tx.newcomers(before)
	tx.findReplaced(before, newcomers)
	before = tx.withoutReplaced(before)

	tx.restoreEndedDrains(before)
	tx.releaseNewMachines(before, newcomers)

	tx.transition = renames.TransitionOf(before, tx.State)
	tx.forgetGoneEscapes(before)
	for _, c := range tx.transition.FollowedControls() {
		was := tx.Controls.Ref(c.ID).Targets()
		tx.Controls.Set(c.ID, c)
		tx.EmptiedDrains.Delete(c.ID)

		gained := slices.DeleteFunc(c.Targets(), func(t string) bool { return slices.Contains(was, t) })
		switch {
		case len(gained) == 0:
		case coversNothing(tx.State, &c):
			tx.warnCoded(message.ControlStays, "the %s %s of %s now covers nothing, because other servers have taken that name; to end it, run meridian lift %s",
				c.Action, c.ID, was[0], c.ID)
		default:
			tx.warnCoded(message.ControlFollows, "the %s %s of %s follows its servers, and now covers %s", c.Action, c.ID, was[0], firstTargets(gained))
		}
	}

	tx.followMachines(newcomers)

	escapes := tx.transition.Escapes()
	for _, e := range escapes[:min(len(escapes), maxEscapeWarnings)] {
		tx.outcome.Warn(message.Coded(message.ControlEscaped, "%s", e.String()))
	}
	if more := len(escapes) - maxEscapeWarnings; more > 0 {
		tx.outcome.Warn(message.Coded(message.ControlEscaped, "%d more endpoints escape a drain or another control; see meridian get drains", more))
	}
	tx.recordLosses(before, escapes)
}

// changesEndpoints reports whether two states differ in their endpoints, or in the targets or services that have them.
func changesEndpoints(before, after *policy.State) bool {
	sums := func(s *policy.State) [4]uint64 {
		return [4]uint64{s.Pools.Sum(), s.Regions.Sum(), s.Services.Sum(), s.Templates.Sum()}
	}
	return sums(before) != sums(after)
}

// firstTargets joins the first few of some targets.
func firstTargets(targets []string) string {
	const most = 4
	if len(targets) > most {
		targets = append(targets[:most:most], "…")
	}
	return strings.Join(targets, ", ")
}

// recordLosses notes in each active drain the servers that have escaped it, so that no wait for it succeeds while they are served.
// It also notes those that are deleted, because the next change may add them under new names.
func (tx *txn) recordLosses(before *policy.State, escapes []renames.Escape) {
	if tx.Feature < feature.Renames {
		return
	}

	hosts := map[string][]string{} // by control
	for _, e := range escapes {
		if !e.Replaced && e.Control.Active() && e.Control.Removes() {
			hosts[e.Control.ID] = append(hosts[e.Control.ID], e.Hosts...)
		}
	}

	for id, escaped := range hosts {
		c, _ := tx.Controls.Get(id)
		c.Escaped = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.Escaped, escaped))))
		tx.Controls.Set(id, c)
	}

	gone := func(old renames.Placed) *policy.GoneServer { return tx.goneServer(before, old) }
	for id, deleted := range tx.transition.Deletions(gone) {
		c, _ := tx.Controls.Get(id)
		c.Deleted = deleted
		tx.Controls.Set(id, c)
	}
}

// hasFollowed reports whether a control that was active has new targets. was may be nil.
func hasFollowed(was, is *policy.Control) bool {
	return was != nil && was.Active() && !slices.Equal(was.Targets(), is.Targets())
}

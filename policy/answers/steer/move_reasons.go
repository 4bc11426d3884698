package steer

import (
	"fmt"
	"slices"
)

// MoveReasons describes, for explanations, the moves on the members that some bands of the tree serve.
func (t *Tree) MoveReasons(bands []Band) (list []string) {
	if t.moves == nil {
		return nil
	}

	var effects []moveEffect
	members := map[moveEffect][]string{}
	for _, p := range combine(bands).Picks {
		if !t.divides(p.Pool) {
			continue
		}

		for _, e := range t.effectsOn(p, bands) {
			if members[e] == nil {
				effects = append(effects, e)
			}
			members[e] = append(members[e], p.Pool.Members[p.Member].ID)
		}
	}

	for _, e := range effects {
		list = append(list, e.describe(members[e]))
	}

	onResort := func(b Band) bool { return b.Tier == LastResort }
	if !onResort(bands[0]) && slices.ContainsFunc(bands, onResort) {
		list = append(list, "some of these clients therefore get the last resort")
	}
	return list
}

// A moveEffect is what a control or a ramp does to one class.
type moveEffect struct {
	controlID string // "" for a ramp
	percent   int
	moved     int // the percentage of the class for which its member is out
}

// effectsOn returns the effects of the control and the ramp on a picked member, as far as it has them.
func (t *Tree) effectsOn(p Pick, bands []Band) []moveEffect {
	m := &p.Pool.Members[p.Member]
	on := m.percentages()
	limit, ramp := moveEffect{controlID: m.Shared, percent: on.kept}, moveEffect{percent: min(on.recovery, on.regained)}
	pool := slices.Index(t.Pools, p.Pool)
	for _, b := range bands {
		if b.out.controls.has(m.control()) {
			limit.moved += b.To - b.From
		}

		isOut := b.Tree.Pools[pool].Members[p.Member].Remarks != m.Remarks // not if its pool needs it
		if isOut && (b.out.rampsOut(m) || on.regained <= b.out.ramps) {
			ramp.moved += b.To - b.From
		}
	}
	return slices.DeleteFunc([]moveEffect{limit, ramp}, func(e moveEffect) bool { return e.percent == 100 })
}

// describe says what the move does to the clients of its members.
func (e moveEffect) describe(members []string) string {
	subject := members[0]
	if len(members) > 1 {
		subject += fmt.Sprintf(" (with %d more)", len(members)-1)
	}

	cause := fmt.Sprintf("%s has recovered, and its ramp is at %d%%", subject, e.percent)
	if e.controlID != "" {
		cause = fmt.Sprintf("%s limits %s to %d%%", e.controlID, subject, e.percent)
	}

	if e.moved == 0 {
		return cause + ", but these clients stay, because they would be worse off elsewhere"
	}
	return fmt.Sprintf("%s, so %d%% of these clients are steered without it", cause, e.moved)
}

// A ShareEffect says what a share, or the current step of a gradual drain, does to the clients of its members.
type ShareEffect struct {
	Control string // its ID
	Moves   bool   // some clients leave as it says
	Stays   bool   // some stay beyond its percentage, because they would be worse off elsewhere
}

// AddShareEffects adds to a list what the controls do to the bands of one class.
func AddShareEffects(list []ShareEffect, bands []Band) []ShareEffect {
	last := &bands[len(bands)-1] // every control is meant to apply to it
	for _, b := range []*Band{&bands[0], last} {
		for _, p := range b.Picks {
			id := p.Pool.Members[p.Member].Shared
			if id == "" {
				continue
			}

			i := slices.IndexFunc(list, func(e ShareEffect) bool { return e.Control == id })
			if i < 0 {
				i, list = len(list), append(list, ShareEffect{Control: id})
			}

			if slices.ContainsFunc(last.Picks, func(other Pick) bool { return other.Pool == p.Pool && other.Member == p.Member }) {
				list[i].Stays = true
			} else {
				list[i].Moves = true
			}
		}
	}
	return list
}

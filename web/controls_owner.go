package web

import "github.com/meridian-gtm/meridian/policy"

// isOwnControl reports whether a caller has created a control, also with another short-lived token of its job or person.
func isOwnControl(state *policy.State, who caller, c *policy.Control) bool {
	if c.Drill != "" {
		return false
	}

	if state.IsJobToken(c.Actor) && state.IsJobToken(who.actor) && state.TokenName(c.Actor) == state.TokenName(who.actor) {
		return true
	}
	return writerOf(state, c.Login()).SamePerson(writerOf(state, policy.Login{Actor: who.actor, Person: who.person}))
}

// writerOf returns the person who created a short-lived token, or else its argument. A token that another token created
// belongs to a program, whoever set that up.
func writerOf(state *policy.State, who policy.Login) policy.Login {
	if t := state.Tokens.Ref(who.Actor); t != nil && state.IsJobToken(t.ID) && t.Origin != "" && t.Origin == t.CreatedBy {
		return policy.Login{Actor: t.Origin, Person: t.Person}
	}
	return who
}

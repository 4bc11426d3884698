package change

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

const (
	restoredSuffix = "-restored"
	maxRenamedStem = 48 // leaves room in a label for the suffix and a number
)

// RestoresAccess reports whether the restore brings tokens, users, TSIG keys and the OIDC settings back into a state.
func (b Restore) RestoresAccess(s *policy.State) bool {
	if b.SkipAccess && s.Feature >= feature.AgentTokens {
		return false
	}
	return b.Access || NeverConfigured(s)
}

// restoreTokens adds the backup's tokens that the cluster lacks. It reopens no way in that a rekey has closed.
func (tx *txn) restoreTokens(from *policy.State) {
	rekeyed := tx.Cluster.Rekey != nil
	taken := validTokenNames(tx.State, tx.Clock)
	reserved := validTokenNames(from, tx.Clock)

	for id, t := range from.Tokens.All {
		if tx.Tokens.Has(id) || t.Forgotten(tx.Clock) {
			continue
		}
		if rekeyed && wasNamed(t, policy.FirstTokenName) {
			tx.warnf("the backup's token %s is not restored, because a rekey has replaced it", t.Name)
			continue
		}

		valid := t.Name != "" && !t.Expired(tx.Clock)
		if valid && taken[t.Name] && tx.Feature >= feature.AgentTokens {
			name := restoredName(t.Name, taken, reserved)
			tx.warnf("the backup's token %s works again, as %s because its name is taken; unless you need it, run meridian token revoke %s", t.Name, name, name)
			t.Scopes = t.CallerScopes() // a sidecar's token keeps its fleet
			t.Name = name
		}

		taken[t.Name] = taken[t.Name] || valid
		tx.Tokens.Set(id, t)

		if key, ok := from.Cluster.JoinKeys[id]; ok && !rekeyed {
			tx.setJoinKey(id, key)
		}
		if rekeyed && valid {
			tx.warnf("the backup's token %s works again in the API, but admits no member; revoke it if it may be in other hands", t.Name)
		}
	}
}

// validTokenNames returns the names of the tokens that have not expired at a state clock.
func validTokenNames(s *policy.State, clock int64) map[string]bool {
	names := map[string]bool{}
	for _, t := range s.Tokens.All {
		if !t.Expired(clock) {
			names[t.Name] = true
		}
	}
	return names
}

// restoredName returns a variant of name that is neither taken nor reserved.
func restoredName(name string, taken, reserved map[string]bool) string {
	stem := name[:min(len(name), maxRenamedStem)] + restoredSuffix
	name = stem
	for n := 2; taken[name] || reserved[name]; n++ {
		name = fmt.Sprintf("%s-%d", stem, n)
	}
	return name
}

// wasNamed reports whether a token has a name, or had it before a restore.
func wasNamed(t policy.Token, name string) bool {
	return t.Name == name || strings.HasPrefix(t.Name, name+restoredSuffix)
}

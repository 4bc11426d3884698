package change

import (
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
)

// StartRekey begins to replace the cluster's keys. It closes at once every way in that a node's disk holds: the join
// verifiers, the sessions, the first admin token, and the right to rejoin after a recovery.
type StartRekey struct {
	Members []string `json:"members"` // the IDs of the members that the admin has seen; they get the new keys
	Token   PutToken `json:"token"`   // an admin token without expiry, which replaces all tokens of its name
}

func (b StartRekey) apply(tx *txn) error {
	if err := b.check(tx.State); err != nil {
		return err
	}

	tx.Cluster.JoinKeys = nil
	tx.endSessions(func(policy.Session) bool { return true })
	tx.removeLeftBehind()

	for id, t := range tx.Tokens.Copy().All {
		if wasNamed(t, b.Token.Name) {
			tx.deleteToken(id)
		}
	}

	tx.Cluster.Rekey = &policy.Rekey{
		Generation: tx.Cluster.Generation() + 1, Step: policy.RekeyMembers, StartedBy: tx.change.Actor, StartedAt: tx.Clock,
	}
	if err := tx.run(b.Token); err != nil {
		return err
	}

	if tx.Feature >= feature.RekeyTokens { // like the first token, it belongs to the cluster and outlasts any person
		t, _ := tx.Tokens.Get(b.Token.ID)
		t.CreatedBy, t.Origin, t.Person = "", "", ""
		tx.Tokens.Set(t.ID, t)
	}
	return nil
}

// check returns an error if the rekey cannot start in s.
func (b StartRekey) check(s *policy.State) error {
	if s.Cluster.Rekey.Running() {
		return apierr.Errorf(apierr.Conflict, "a rekey is already running; meridian cluster rekey shows its progress")
	}
	if t := b.Token; t.Role != policy.RoleAdmin || t.ExpiresIn != 0 || s.Tokens.Has(t.ID) {
		return apierr.Errorf(apierr.Invalid, "a rekey needs a new admin token that does not expire")
	}

	for id, m := range s.Members.All {
		if !slices.Contains(b.Members, id) {
			return apierr.Errorf(apierr.Conflict, "%s at %s is a member, but is not among those that you confirmed; check that it is yours, and try again", m.Node, m.Cluster)
		}
		if _, recorded := s.Cluster.MemberKeys[id]; !recorded {
			return apierr.Errorf(apierr.Conflict, "%[1]s has not recorded its key yet, which a running member does within seconds of an upgrade; wait for it, or run meridian cluster remove %[1]s", m.Node)
		}
	}
	return nil
}

// removeLeftBehind treats the nodes that a recovery left out as removed. One of them may be the lost one, and the admin
// does not see them among the members.
func (tx *txn) removeLeftBehind() {
	for id, at := range tx.Removed.Copy().All {
		if at == policy.RemovedByRecovery {
			tx.Removed.Set(id, tx.Clock)
		}
	}

	tx.dropFormerKeys(func(policy.MemberKey) bool { return true })
}

// StepRekey takes a rekey to its next step. The proposing leader supplies all random values.
type StepRekey struct {
	Generation int              `json:"generation"`
	To         policy.RekeyStep `json:"to"`
	CA         []byte           `json:"ca,omitempty"`     // to distribute or switch: the new authority's certificate
	CAKey      []byte           `json:"caKey,omitempty"`  // to distribute: its key, sealed with the new cluster key
	OldKey     []byte           `json:"oldKey,omitempty"` // to switch: the old cluster key, sealed with the new one
}

// rekeyOrder lists the steps from which each step can be reached. A new leader that lacks the key that is being
// distributed starts that step again.
var rekeyOrder = map[policy.RekeyStep][]policy.RekeyStep{
	policy.RekeyDistribute: {policy.RekeyMembers, policy.RekeyDistribute},
	policy.RekeySwitch:     {policy.RekeyDistribute},
	policy.RekeyReseal:     {policy.RekeySwitch},
	policy.RekeyDone:       {policy.RekeyReseal},
}

func (b StepRekey) apply(tx *txn) error {
	was := tx.Cluster.Rekey
	if was == nil || was.Generation != b.Generation || !slices.Contains(rekeyOrder[b.To], was.Step) {
		return apierr.Errorf(apierr.Conflict, "the step %q is not the next one of rekey %d; another leader may have taken it", b.To, b.Generation)
	}

	next := policy.Rekey{Generation: was.Generation, Step: b.To, StartedBy: was.StartedBy, StartedAt: was.StartedAt}
	switch b.To {
	case policy.RekeyDistribute:
		if len(b.CA) == 0 || len(b.CAKey) == 0 {
			return apierr.Errorf(apierr.Invalid, "a rekey needs the certificate and the key of a new authority")
		}
		next.CA = b.CA
		next.CAKey = b.CAKey
	case policy.RekeySwitch:
		if err := b.switchKeys(tx); err != nil {
			return err
		}
	case policy.RekeyDone:
		next.FinishedAt = tx.Clock
	}

	tx.Cluster.Rekey = &next
	return nil
}

// switchKeys puts the distributed authority and cluster key in force, and retires what belongs to the old ones.
func (b StepRekey) switchKeys(tx *txn) error {
	c := &tx.Cluster
	if !slices.Equal(b.CA, c.Rekey.CA) || len(b.OldKey) == 0 || !MajorityHoldsKey(tx.State) {
		return apierr.Errorf(apierr.Conflict, "the cluster cannot switch to a key that most voters do not have")
	}

	c.CA = c.Rekey.CA
	c.CAKey = c.Rekey.CAKey
	c.OldKeys = append(slices.Clip(c.OldKeys), b.OldKey)
	c.Cookies = nil // the leader makes a new key at once
	c.PassphraseShown = false

	if c.Passphrase != nil {
		c.OldPassphrases = append(slices.Clip(c.OldPassphrases), c.Passphrase)
		c.Passphrase = nil
	}
	return nil
}

// MajorityHoldsKey reports whether most voters have saved the cluster key that a rekey is distributing. The key then
// survives whatever the state survives.
func MajorityHoldsKey(s *policy.State) bool {
	var voters, holders int
	for id, m := range s.Members.All {
		if !m.Voter {
			continue
		}

		voters++
		if s.Cluster.MemberKeys[id].Holds == policy.AuthorityID(s.Cluster.Rekey.CA) {
			holders++
		}
	}
	return holders >= health.Quorum(voters)
}

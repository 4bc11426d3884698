package policy

import (
	"crypto/sha256"
	"encoding/hex"
)

// The names under which the values in a [Cluster] are sealed.
const (
	AuthoritySealName  = "cluster-ca"
	OldKeySealName     = "cluster/old-key"
	PassphraseSealName = "cluster/passphrase" // for the current passphrase and the old ones
)

// MemberKey is the key that a member must prove on the cluster port, and the member's progress in a rekey.
type MemberKey struct {
	Public     []byte `json:"public"`               // DER, SubjectPublicKeyInfo
	Generation int    `json:"generation,omitempty"` // of the cluster when the key was first recorded

	// Each cluster key is made together with an authority, so an [AuthorityID] names both. Members report these two
	// from the first rekey on.
	Holds string `json:"holds,omitempty"` // the newest cluster key on a node's disk
	Uses  string `json:"uses,omitempty"`  // the issuer of the member's certificate, and the key with which a node seals
}

// AuthorityID returns a short name for the authority with the given certificate.
func AuthorityID(certificate []byte) string {
	sum := sha256.Sum256(certificate)
	return hex.EncodeToString(sum[:8])
}

// RekeyStep is a step in replacing the cluster's keys.
type RekeyStep string

// The steps, in order. Members' keys come first, so that a copy of a member's disk cannot fetch the new cluster key.
const (
	RekeyMembers    RekeyStep = "members"    // each member replaces its own key
	RekeyDistribute RekeyStep = "distribute" // each node fetches the new cluster key
	RekeySwitch     RekeyStep = "switch"     // members start to use the new authority and cluster key
	RekeyReseal     RekeyStep = "reseal"     // the leader seals all stored values anew
	RekeyDone       RekeyStep = "done"
)

// Rekey records the cluster's latest rekey. It is never modified, only replaced.
type Rekey struct {
	Generation int       `json:"generation"` // counts the rekeys, from 1
	Step       RekeyStep `json:"step"`
	StartedBy  string    `json:"startedBy"`            // an actor
	StartedAt  int64     `json:"startedAt"`            // state clock
	FinishedAt int64     `json:"finishedAt,omitempty"` // state clock

	// During RekeyDistribute, these hold the new authority. Its key is sealed with the new cluster key, which is never in
	// the state or the log.
	CA    []byte `json:"ca,omitempty"`
	CAKey []byte `json:"caKey,omitempty"`
}

// Running reports whether the rekey has steps left. A nil Rekey has none.
func (r *Rekey) Running() bool { return r != nil && r.Step != RekeyDone }

// Switched reports whether the rekey's authority and cluster key are in force.
func (r *Rekey) Switched() bool { return r.Step != RekeyMembers && r.Step != RekeyDistribute }

// Generation returns how many rekeys have been started.
func (c Cluster) Generation() int {
	if c.Rekey == nil {
		return 0
	}
	return c.Rekey.Generation
}

// RekeyPending returns the members that have not done their part of the latest rekey, up to its current step.
func (s *State) RekeyPending() (pending []Member) {
	r := s.Cluster.Rekey
	if r == nil {
		return nil
	}

	for id, m := range s.Members.All {
		key := s.Cluster.MemberKeys[id]
		done := key.Generation == r.Generation

		switch {
		case r.Step == RekeyDistribute:
			done = done && (m.Agent || key.Holds == AuthorityID(r.CA))
		case r.Switched():
			done = done && key.Uses == AuthorityID(s.Cluster.CA)
		}

		if !done {
			pending = append(pending, m)
		}
	}
	return pending
}

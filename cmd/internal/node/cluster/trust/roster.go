package trust

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Roster is the part of a state that says who the members are. It travels by itself too, because a member that is behind
// must recognize the leader before it can receive the log. It is never modified, and is nil below feature.MemberKeys.
type Roster struct {
	At         Version          `json:"at"`
	Generation int              `json:"generation,omitempty"` // as in policy.Rekey
	Authority  string           `json:"authority,omitempty"`  // a policy.AuthorityID
	Removals   int              `json:"removals,omitempty"`   // makes the content differ if a node has both joined and left
	Members    map[string]Entry `json:"members,omitempty"`    // by ID; includes the nodes that may rejoin after a recovery
}

// Entry describes one member. Just after an upgrade, it may have no key yet.
type Entry struct {
	policy.MemberKey
	Agent   bool   `json:"agent,omitempty"`
	Address string `json:"address,omitempty"` // of a current voter's cluster port
}

// Version orders rosters. The clock comes before the index, which a cluster repeats if it goes back to disk snapshots.
type Version struct {
	Epoch uint64 `json:"epoch"`
	Clock int64  `json:"clock"`
	Index uint64 `json:"index"`
}

func (v Version) before(w Version) bool {
	return cmp.Or(cmp.Compare(v.Epoch, w.Epoch), cmp.Compare(v.Clock, w.Clock), cmp.Compare(v.Index, w.Index)) < 0
}

// RosterOf returns the roster of a state, which may be nil.
func RosterOf(s *policy.State) *Roster {
	if s == nil || s.Feature < feature.MemberKeys {
		return nil
	}

	r := &Roster{
		At: Version{s.Epoch, s.Clock, s.Index}, Generation: s.Cluster.Generation(),
		Authority: policy.AuthorityID(s.Cluster.CA), Removals: s.Removed.Len(), Members: map[string]Entry{},
	}
	for id, key := range s.Cluster.MemberKeys {
		r.Members[id] = Entry{MemberKey: key}
	}

	for id, m := range s.Members.Refs {
		e := Entry{MemberKey: s.Cluster.MemberKeys[id], Agent: m.Agent}
		if !m.Agent && !m.Edge {
			e.Address = m.Cluster
		}
		r.Members[id] = e
	}
	return r
}

// Verify compares credentials with the recorded keys.
func (r *Roster) Verify(c peer.Credentials) peer.KeyVerdict {
	if r == nil {
		return peer.KeyUnrecorded
	}
	if e, listed := r.Members[c.ID]; listed {
		return r.verifyAs(e, c)
	}
	if c.Agent {
		return peer.KeyRefused
	}
	if slices.ContainsFunc(c.Sponsors, r.believes) {
		return peer.KeyProven
	}

	// A node keeps its key when it rejoins or recovers the cluster under a new ID.
	verdict := peer.KeyRefused
	for _, e := range r.Members {
		switch r.verifyAs(e, c) {
		case peer.KeyProven:
			return peer.KeyProven
		case peer.KeyUnrecorded:
			verdict = peer.KeyUnrecorded
		}
	}
	return verdict
}

// believes reports whether a node in the roster has made an admission since. A node that was admitted earlier and is not
// listed has been removed.
func (r *Roster) believes(s peer.Sponsor) bool {
	for _, e := range r.Members {
		if !e.Agent && bytes.Equal(e.Public, s.Key) {
			return s.At > r.At.Clock
		}
	}
	return false
}

// verifyAs compares credentials with one entry.
func (r *Roster) verifyAs(e Entry, c peer.Credentials) peer.KeyVerdict {
	switch {
	case e.Agent != c.Agent:
		return peer.KeyRefused
	case e.Public == nil && r.Generation == 0:
		return peer.KeyUnrecorded
	case c.Proves(e.Public):
		return peer.KeyProven
	}
	return peer.KeyRefused
}

// revokes reports whether r may refuse credentials that an earlier roster accepted.
func (r *Roster) revokes(earlier *Roster) bool {
	if r == nil || earlier == nil {
		return r != nil
	}

	for id, was := range earlier.Members {
		if e, listed := r.Members[id]; !listed || !bytes.Equal(e.Public, was.Public) {
			return true
		}
	}
	return r.Removals != earlier.Removals
}

// digest identifies a roster's content, without its version. It is "" for nil.
func (r *Roster) digest() string {
	if r == nil {
		return ""
	}

	content := *r
	content.At = Version{}
	return content.checksum()
}

func (r *Roster) checksum() string {
	sum := sha256.Sum256(r.Encode())
	return hex.EncodeToString(sum[:16])
}

// Encode returns the roster as JSON.
func (r *Roster) Encode() []byte {
	data, _ := json.Marshal(r) // these types always encode
	return data
}

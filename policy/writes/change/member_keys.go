package change

import (
	"bytes"
	"maps"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// maxPublicKey is the size limit of a member's public key, in bytes.
const maxPublicKey = 1024

// JoinProof holds a joining member's public key, and says what entitles it to join. Applying the change checks that
// again, because a removal or a rekey may come between the node's check and the commit.
type JoinProof struct {
	Public []byte `json:"public"`
	Token  string `json:"token,omitempty"`  // the ID of its join token
	Former string `json:"former,omitempty"` // without a token: its former member ID
	Proven []byte `json:"proven,omitempty"` // the recorded key of Former, which it has proved
}

// admitKey records the key of a joining member.
func (tx *txn) admitKey(m policy.Member, proof JoinProof) error {
	if was, ok := tx.Members.Get(m.ID); ok && was.Agent != m.Agent {
		return apierr.Errorf(apierr.Conflict, "a member with another role has the id %s; start with an empty data directory", m.ID)
	}
	if token, _ := tx.Tokens.Get(proof.Token); token.Role == policy.RoleAgent && !m.Agent {
		return apierr.Errorf(apierr.Invalid, "the join token admits only agents; use a token with the role node")
	}

	key := policy.MemberKey{Public: proof.Public, Generation: tx.Cluster.Generation()}
	if proof.Former == "" {
		if tx.Cluster.JoinKeys[proof.Token] == nil {
			return apierr.Errorf(apierr.Invalid, "the join token no longer admits members; create a new token and try again")
		}
		return tx.putMemberKey(m.ID, key)
	}

	former, err := tx.provenKey(proof.Former, proof.Proven)
	if err != nil {
		return err
	}

	key.Generation = former.Generation
	return tx.putMemberKey(m.ID, key)
}

// PutMemberKey records a member's first or next key, and its progress in a rekey.
type PutMemberKey struct {
	ID     string `json:"id"`
	Proven []byte `json:"proven,omitempty"` // the recorded key, which the member has proved; nil if there is none yet
	Public []byte `json:"public"`
	Holds  string `json:"holds,omitempty"` // as in policy.MemberKey
	Uses   string `json:"uses,omitempty"`
}

func (b PutMemberKey) apply(tx *txn) error {
	if !tx.Members.Has(b.ID) {
		return apierr.Errorf(apierr.NotFound, "there is no member with id %q", b.ID)
	}

	key, err := tx.provenKey(b.ID, b.Proven)
	if err != nil {
		return err
	}

	if !bytes.Equal(key.Public, b.Public) {
		key.Public = b.Public
		key.Generation = tx.Cluster.Generation()
	}

	key.Holds = b.Holds
	key.Uses = b.Uses
	return tx.putMemberKey(b.ID, key)
}

// provenKey returns a member's recorded key, or an error if that is not the one that the member has proved. Until the
// first rekey, a member from before feature.MemberKeys may have none.
func (tx *txn) provenKey(id string, proven []byte) (policy.MemberKey, error) {
	key, recorded := tx.Cluster.MemberKeys[id]
	upgrading := tx.Cluster.Rekey == nil && tx.Members.Has(id)
	if (!recorded && !upgrading) || !bytes.Equal(key.Public, proven) {
		return key, apierr.Errorf(apierr.Conflict, "member %s has not proved the key that the cluster has recorded for it", id)
	}
	return key, nil
}

// putMemberKey sets a member's key. It copies the map, which earlier states share.
func (tx *txn) putMemberKey(id string, key policy.MemberKey) error {
	if len(key.Public) == 0 || len(key.Public) > maxPublicKey {
		return apierr.Errorf(apierr.Invalid, "a member's public key must have 1 to %d bytes, not %d", maxPublicKey, len(key.Public))
	}

	keys := map[string]policy.MemberKey{}
	maps.Copy(keys, tx.Cluster.MemberKeys)
	keys[id] = key
	tx.Cluster.MemberKeys = keys
	return nil
}

// dropMemberKey deletes the key of a member that has left. A node keeps its key when it rejoins after a recovery, so the
// key is deleted under such former IDs too.
func (tx *txn) dropMemberKey(id string) {
	dropped := tx.Cluster.MemberKeys[id]
	tx.dropFormerKeys(func(key policy.MemberKey) bool { return bytes.Equal(key.Public, dropped.Public) })
}

// dropFormerKeys deletes the keys of former members for which drop returns true.
func (tx *txn) dropFormerKeys(drop func(policy.MemberKey) bool) {
	keys := maps.Clone(tx.Cluster.MemberKeys)
	maps.DeleteFunc(keys, func(id string, key policy.MemberKey) bool { return !tx.Members.Has(id) && drop(key) })
	tx.Cluster.MemberKeys = keys
}

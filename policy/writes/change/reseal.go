package change

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// resealBatchSize bounds the sealed bytes in one [ResealValues], so that it does not delay a verdict.
const resealBatchSize = 64 << 10

// ResealValues replaces sealed values with the same values under another key. A value that has been changed or deleted
// meanwhile is left as it is.
type ResealValues struct {
	Values map[string][]byte `json:"values"` // by the SHA-256 of the bytes that they replace, in hex
}

// NextReseal returns the change for the next batch of a state's sealed values. reseal returns nil for a value that is to
// stay. The change has no values if nothing is left to do.
func NextReseal(s *policy.State, reseal func(name string, sealed []byte) []byte) ResealValues {
	b := ResealValues{Values: map[string][]byte{}}
	size := 0

	w := sealedWalker{replace: func(name string, sealed []byte) []byte {
		if size >= resealBatchSize {
			return nil
		}

		if next := reseal(name, sealed); next != nil {
			b.Values[sealedID(sealed)] = next
			size += len(next)
		}
		return nil
	}}

	w.walk(s.Clone())
	return b
}

func (b ResealValues) apply(tx *txn) error {
	w := sealedWalker{replace: func(_ string, sealed []byte) []byte { return b.Values[sealedID(sealed)] }}
	w.walk(tx.State)
	return nil
}

func sealedID(sealed []byte) string {
	sum := sha256.Sum256(sealed)
	return hex.EncodeToString(sum[:])
}

// sealedWalker visits every value in a state that is sealed with the cluster key, except the authority's key, which is
// replaced together with the cluster key.
type sealedWalker struct {
	replace  func(name string, sealed []byte) []byte // returns nil to keep the value
	replaced int
}

func (w *sealedWalker) walk(s *policy.State) {
	w.walkCluster(&s.Cluster)

	walkTable(w, s.Secrets, func(name string, v *secrets.Secret) { w.visit(name, &v.Sealed) })
	walkTable(w, s.Users, func(name string, u *policy.User) { w.visit(userSeal+name, &u.Password) })
	walkTable(w, s.Signings, w.walkSigning)
	walkTable(w, s.Takeovers, w.walkSigning)
	walkTable(w, s.Drafts, w.walkDraft)
	walkTable(w, s.TSIGKeys, func(_ string, k *tsigkey.Key) {
		w.visit(k.SealName(), &k.Sealed)
		w.visit(k.SealName(), &k.Previous)
	})
	walkTable(w, s.Certificates, func(_ string, c *policy.Certificate) {
		w.visit(c.SealName(), &c.Account)
		w.visit(c.SealName(), &c.Sealed)
	})
}

func (w *sealedWalker) walkCluster(c *policy.Cluster) {
	w.visit(policy.PassphraseSealName, &c.Passphrase)
	w.walkList(policy.PassphraseSealName, &c.OldPassphrases)
	w.walkList(policy.OldKeySealName, &c.OldKeys)

	c.JoinKeys = maps.Clone(c.JoinKeys)
	for id, key := range c.JoinKeys {
		w.visit(joinSeal+id, &key)
		c.JoinKeys[id] = key
	}

	if c.Cookies != nil {
		c.Cookies = new(*c.Cookies)
		c.Cookies.Keys = slices.Clone(c.Cookies.Keys)
		for i, k := range c.Cookies.Keys {
			w.visit(policy.CookieSealName(k.ID), &c.Cookies.Keys[i].Sealed)
		}
	}
}

func (w *sealedWalker) walkSigning(_ string, s *zonesign.Signing) {
	s.Keys = slices.Clone(s.Keys)
	w.walkKeys(s.Keys)
}

// walkDraft visits the new keys in the draft of a rollover.
func (w *sealedWalker) walkDraft(_ string, d *policy.Draft) {
	if !isDNSSECDraft(d.Body) {
		return
	}

	body, _ := decodeDraft(d.Body) // a draft that cannot be read cannot be published
	roll, ok := body.(RollKeys)
	if !ok {
		return
	}

	w.walkKeys(roll.Keys)
	if encoded, err := EncodeBody(roll); err == nil {
		d.Body = encoded
	}
}

func (w *sealedWalker) walkKeys(keys []zonesign.Key) {
	for i := range keys {
		w.visit(keys[i].SealName(), &keys[i].Sealed)
	}
}

func (w *sealedWalker) walkList(name string, list *[][]byte) {
	*list = slices.Clone(*list)
	for i := range *list {
		w.visit(name, &(*list)[i])
	}
}

func (w *sealedWalker) visit(name string, sealed *[]byte) {
	if len(*sealed) == 0 {
		return
	}

	if next := w.replace(name, *sealed); len(next) > 0 {
		*sealed = next
		w.replaced++
	}
}

// walkTable passes a copy of each row to walk, and stores the rows in which w has replaced a value.
func walkTable[T cowtree.Table[T, V], V any](w *sealedWalker, table T, walk func(key string, row *V)) {
	for key, row := range table.Copy().All {
		before := w.replaced
		walk(key, &row)
		if w.replaced > before {
			table.Set(key, row)
		}
	}
}

package datadir

import (
	"bytes"
	"fmt"
	"slices"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/meridian-gtm/meridian/policy"
)

// A node seals with one cluster key. During a rekey it also has spare keys, with which it only unseals: first the next
// key, and then the previous one.

// KeySize is the length of a cluster key, in bytes.
const KeySize = chacha20poly1305.KeySize

// Key returns the cluster key, or nil.
func (d *Dir) Key() []byte {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.clusterKey
}

// SetKey puts a cluster key in use, without saving it.
func (d *Dir) SetKey(key []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clusterKey = key
}

// keys returns the cluster key, if there is one, and then the spare keys.
func (d *Dir) keys() [][]byte {
	d.mu.RLock()
	defer d.mu.RUnlock()

	if d.clusterKey == nil {
		return d.spareKeys
	}
	return append([][]byte{d.clusterKey}, d.spareKeys...)
}

// LoadKey reads the cluster key and the spare keys, if the directory has any.
func (d *Dir) LoadKey() error {
	spare, _ := d.Read(spareKeysFile) // a key that is missing or damaged is fetched again
	for key := range slices.Chunk(spare, KeySize) {
		if len(key) == KeySize {
			d.rememberKey(key)
		}
	}

	b, err := d.Read(ClusterKeyFile)
	if err != nil {
		return err
	}
	if b != nil && len(b) != KeySize {
		return fmt.Errorf("%s has %d bytes, not %d; copy it from another node of the cluster", d.Path(ClusterKeyFile), len(b), KeySize)
	}

	d.SetKey(b)
	return nil
}

// rememberKey adds a spare key in memory.
func (d *Dir) rememberKey(key []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if !slices.ContainsFunc(d.spareKeys, func(k []byte) bool { return bytes.Equal(k, key) }) {
		d.spareKeys = append(d.spareKeys, key)
	}
}

// AddKey saves a spare key. If that fails, the key is not used.
func (d *Dir) AddKey(key []byte) error {
	d.keyFiles.Lock()
	defer d.keyFiles.Unlock()
	return d.addKey(key)
}

func (d *Dir) addKey(key []byte) error {
	saved, _ := d.Read(spareKeysFile) // an unreadable file is replaced
	if !bytes.Contains(saved, key) {
		if err := d.Update(spareKeysFile, slices.Concat(key, saved)); err != nil {
			return err
		}
	}

	d.rememberKey(key)
	return nil
}

// UseKey saves key as the cluster key, and keeps the previous one as a spare.
func (d *Dir) UseKey(key []byte) error {
	d.keyFiles.Lock()
	defer d.keyFiles.Unlock()

	if previous := d.Key(); previous != nil && !bytes.Equal(previous, key) {
		if err := d.addKey(previous); err != nil {
			return err
		}
	}

	if err := d.Write(ClusterKeyFile, key); err != nil {
		return err
	}

	d.SetKey(key)
	return nil
}

// DropSpareKeys deletes the spare keys from the disk, if unused returns true. No key is added in between. The keys stay in
// memory for the earlier states that this process holds, such as the versions of a zone that secondaries fetch.
func (d *Dir) DropSpareKeys(unused func() bool) error {
	d.keyFiles.Lock()
	defer d.keyFiles.Unlock()

	if !d.Has(spareKeysFile) || !unused() {
		return nil
	}
	return d.Remove(spareKeysFile)
}

// KeyFor returns the cluster key or spare key that unseals an authority's key, or nil. That tells which key belongs to a
// state.
func (d *Dir) KeyFor(authorityKey []byte) []byte {
	for _, key := range d.keys() {
		if _, err := WithKey(key).Unseal(AuthorityKeyName, authorityKey); err == nil {
			return key
		}
	}
	return nil
}

// BorrowOldKey lets Unseal use the key that a running rekey is replacing, which a node that joined meanwhile never had.
// s may be nil.
func (d *Dir) BorrowOldKey(s *policy.State) {
	if s == nil || !s.Cluster.Rekey.Running() || !s.Cluster.Rekey.Switched() {
		return
	}

	if old := d.OldKeys(s); len(old) > 0 {
		d.rememberKey(old[len(old)-1])
	}
}

// OldKeys returns the cluster keys that rekeys have replaced, oldest first. They open old backups.
func (d *Dir) OldKeys(s *policy.State) (keys [][]byte) {
	return d.UnsealKeys(s.Cluster.OldKeys)
}

// UnsealKeys unseals a list like policy.Cluster.OldKeys. During a rekey, the last of them seals the others.
func (d *Dir) UnsealKeys(list [][]byte) (keys [][]byte) {
	for _, sealed := range slices.Backward(list) {
		known := WithKey(nil, slices.Concat(d.keys(), keys)...)
		if key, err := known.Unseal(policy.OldKeySealName, sealed); err == nil {
			keys = slices.Insert(keys, 0, key)
		}
	}
	return keys
}

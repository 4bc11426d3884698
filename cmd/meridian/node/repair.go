package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// A damaged file does not stop a node from starting if its content can be had from another file, the state or other
// nodes. The damaged copy is kept beside its replacement.
const (
	damagedSuffix = ".damaged"
	asideSuffix   = ".aside" // for data that is intact but obsolete
)

// setAside renames a file or directory by adding suffix, replacing anything of that name. It does nothing if the file
// does not exist.
func (k *keeper) setAside(name, suffix string) error {
	path := k.path(name)
	if _, err := os.Lstat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(path + suffix); err != nil {
		return err
	}
	return os.Rename(path, path+suffix)
}

// replace writes a file, first setting aside any damaged copy.
func (k *keeper) replace(name string, data []byte) error {
	if err := k.setAside(name, damagedSuffix); err != nil {
		return err
	}
	return k.write(name, data)
}

// memberID returns the member ID in a file, or "" if the file is missing or malformed.
func (k *keeper) memberID(name string) string {
	b, err := k.read(name)
	if err != nil || len(b) != len(randomID()) {
		return ""
	}
	for _, c := range b {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return ""
		}
	}
	return string(b)
}

// identify loads the node's identity, or returns nil if it has none. If the certificate is damaged, the node issues
// itself a new one from the state and the cluster key. It finds its member record by id, or else by its label.
func (n *manager) identify(id string) (*peer.Identity, error) {
	identity, damage := n.keeper.identity("")
	s := n.state()
	if identity != nil || s.Cluster.CAKey == nil {
		return identity, damage
	}
	if !s.Members.Has(id) {
		m, err := member(s, n.cfg.Node, "")
		if err != nil {
			return nil, errors.Join(damage, err)
		}
		id = m.ID
	}
	if damage == nil {
		damage = errors.New("a file is missing")
	}
	authority, err := n.authority(s, nil)
	if err != nil {
		return nil, errors.Join(damage, err)
	}
	key, csr, err := newRequest(id)
	if err != nil {
		return nil, err
	}
	cert, err := authority.Issue(csr, id)
	if err != nil {
		return nil, err
	}
	n.log.Warn("the key or certificate of the cluster port was damaged; creating new ones", "id", id, "kept in", n.keeper.path(tlsDir+damagedSuffix), "error", damage)
	err = n.keeper.setAside(tlsDir, damagedSuffix)
	if err == nil {
		err = n.keeper.keep(id, s.Cluster.ID, s.Cluster.CA, cert, key, nil)
	}
	if err != nil {
		n.log.Error("could not save the new key and certificate; the next start creates them again", "error", err)
	}
	return peer.NewIdentity(id, s.Cluster.ID, s.Cluster.CA, cert, key)
}

// restoreID rewrites the files that hold this node's ID if they are damaged. The rest of Raft's directory must be
// intact.
func (n *manager) restoreID(id string) {
	for _, name := range []string{idFile, nodeIDFile} {
		if n.keeper.memberID(name) == id {
			continue
		}
		n.log.Warn("this node's id file was damaged; using the id in its certificate", "file", n.keeper.path(name), "id", id)
		if err := n.keeper.replace(name, []byte(id)); err != nil {
			n.log.Error("could not write the id file; retrying at the next start", "error", err)
		}
	}
}

// callKey is the call that asks a node for the cluster key.
const callKey = "key"

// answerKey registers the call by which other nodes recover the cluster key, which they received when they joined.
func (n *manager) answerKey() {
	n.port.Handle(callKey, func(context.Context, string, []byte) ([]byte, error) {
		if key := n.keeper.key(); n.opensWith(key) {
			return key, nil
		}
		return nil, policy.Errorf(policy.Unavailable, "this node does not have the cluster's key either")
	})
}

// opensWith reports whether key is the cluster key, by unsealing the authority's key with it.
func (n *manager) opensWith(key []byte) bool {
	_, err := keeperWithKey(key).open(authorityKey, n.state().Cluster.CAKey)
	return err == nil
}

// regainKey fetches the cluster key from another node if this node's copy is damaged. It returns once the key is right,
// or ctx is done.
func (n *manager) regainKey(ctx context.Context) {
	told := false
	for ; ctx.Err() == nil; pause(ctx, time.Second) {
		if n.state().Cluster.CAKey == nil { // no state yet to test the key against
			continue
		}
		if n.opensWith(n.keeper.key()) {
			return
		}
		for _, m := range n.others() {
			key, err := n.port.Call(ctx, m.Cluster, callKey, nil)
			if err != nil || !n.opensWith(key) {
				continue
			}
			if err := n.keeper.replace(sealFile, key); err != nil {
				n.log.Error("could not save the cluster's key; it must be fetched again after a restart", "error", err)
			}
			n.keeper.setKey(key)
			n.log.Warn("the cluster's key was damaged or missing; restored it from another node", "from", m.Node)
			return
		}
		if !told {
			told = true
			n.log.Error(fmt.Sprintf("%s is damaged or missing, and no other node has provided it, so this node cannot decrypt secrets. "+
				"Copy the file from any other node, or from a backup of this directory, and restart this node", n.keeper.path(sealFile)))
		}
	}
}

// pause waits for d, or until ctx is done.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

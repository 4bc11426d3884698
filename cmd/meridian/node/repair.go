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
func (d *dataDir) setAside(name, suffix string) error {
	path := d.path(name)
	if _, err := os.Lstat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(path + suffix); err != nil {
		return err
	}
	return os.Rename(path, path+suffix)
}

// replaceDamaged writes a file, first setting aside any damaged copy.
func (d *dataDir) replaceDamaged(name string, data []byte) error {
	if err := d.setAside(name, damagedSuffix); err != nil {
		return err
	}
	return d.write(name, data)
}

// readID returns the member ID in a file, or "" if the file is missing or malformed.
func (d *dataDir) readID(name string) string {
	b, err := d.read(name)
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

// loadIdentity loads the node's identity, or returns nil if it has none. If the certificate is damaged, the node issues
// itself a new one from the state and the cluster key. It finds its member record by id, or else by its label.
func (m *manager) loadIdentity(id string) (*peer.Identity, error) {
	identity, damage := m.dir.loadIdentity("")
	s := m.state()
	if identity != nil || s.Cluster.CAKey == nil {
		return identity, damage
	}
	if !s.Members.Has(id) {
		member, err := memberByLabel(s, m.config.Node, "")
		if err != nil {
			return nil, errors.Join(damage, err)
		}
		id = member.ID
	}
	if damage == nil {
		damage = errors.New("a file is missing")
	}
	authority, err := m.authority(s, nil)
	if err != nil {
		return nil, errors.Join(damage, err)
	}
	key, csr, err := newKeyAndRequest(id)
	if err != nil {
		return nil, err
	}
	cert, err := authority.Issue(csr, id)
	if err != nil {
		return nil, err
	}
	m.log.Warn("the key or certificate of the cluster port was damaged; creating new ones", "id", id, "kept in", m.dir.path(tlsDir+damagedSuffix), "error", damage)
	err = m.dir.setAside(tlsDir, damagedSuffix)
	if err == nil {
		err = m.dir.saveIdentity(id, s.Cluster.ID, s.Cluster.CA, cert, key, nil)
	}
	if err != nil {
		m.log.Error("could not save the new key and certificate; the next start creates them again", "error", err)
	}
	return peer.NewIdentity(id, s.Cluster.ID, s.Cluster.CA, cert, key)
}

// repairIDFiles rewrites the files that hold this node's ID if they are damaged. The rest of Raft's directory must be
// intact.
func (member *manager) repairIDFiles(id string) {
	for _, name := range []string{serverIDFile, nodeIDFile} {
		if member.dir.readID(name) == id {
			continue
		}
		member.log.Warn("this node's id file was damaged; using the id in its certificate", "file", member.dir.path(name), "id", id)
		if err := member.dir.replaceDamaged(name, []byte(id)); err != nil {
			member.log.Error("could not write the id file; retrying at the next start", "error", err)
		}
	}
}

// callKey is the call that asks a node for the cluster key.
const callKey = "key"

// serveClusterKey registers the call by which other nodes recover the cluster key, which they received when they joined.
func (member *manager) serveClusterKey() {
	member.port.Handle(callKey, func(context.Context, string, []byte) ([]byte, error) {
		if key := member.dir.key(); member.isClusterKey(key) {
			return key, nil
		}
		return nil, policy.Errorf(policy.Unavailable, "this node does not have the cluster's key either")
	})
}

// isClusterKey reports whether key is the cluster key, by unsealing the authority's key with it.
func (member *manager) isClusterKey(key []byte) bool {
	_, err := withKey(key).unseal(authorityKeyName, member.state().Cluster.CAKey)
	return err == nil
}

// recoverClusterKey fetches the cluster key from another node if this node's copy is damaged. It returns once the key is right,
// or ctx is done.
func (m *manager) recoverClusterKey(ctx context.Context) {
	reply := false
	for ; ctx.Err() == nil; sleep(ctx, time.Second) {
		if m.state().Cluster.CAKey == nil { // no state yet to test the key against
			continue
		}
		if m.isClusterKey(m.dir.key()) {
			return
		}
		for _, member := range m.otherNodes() {
			key, err := m.port.Call(ctx, member.Cluster, callKey, nil)
			if err != nil || !m.isClusterKey(key) {
				continue
			}
			if err := m.dir.replaceDamaged(clusterKeyFile, key); err != nil {
				m.log.Error("could not save the cluster's key; it must be fetched again after a restart", "error", err)
			}
			m.dir.setKey(key)
			m.log.Warn("the cluster's key was damaged or missing; restored it from another node", "from", member.Node)
			return
		}
		if !reply {
			reply = true
			m.log.Error(fmt.Sprintf("%s is damaged or missing, and no other node has provided it, so this node cannot decrypt secrets. "+
				"Copy the file from any other node, or from a backup of this directory, and restart this node", m.dir.path(clusterKeyFile)))
		}
	}
}

// sleep waits for d, or until ctx is done.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

package datadir

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"

	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// LoadIdentity loads the member's identity for the cluster port. It returns nil if the member has not joined. Unless id
// is empty, the certificate must be for that ID.
func (d *Dir) LoadIdentity(id string) (*peer.Identity, error) {
	var parts [4][]byte
	for i, name := range []string{ClusterIDFile, caFile, certFile, keyFile} {
		var err error
		if parts[i], err = d.Read(name); err != nil {
			return nil, err
		}
		if parts[i] == nil {
			return nil, nil
		}
	}

	identity, err := peer.NewIdentity(id, string(parts[0]), parts[1], parts[2], parts[3])
	if err != nil {
		return nil, err
	}

	identity.SetEndorsements(d.readCopy().Endorsements)
	return identity, nil
}

// SaveIdentity saves a member's certificates and key, and the cluster key unless seal is nil. If the key is the saved
// one, its endorsements need not be given.
func (d *Dir) SaveIdentity(nodeID, clusterID string, ca, cert, key, seal []byte, endorsements ...[]byte) error {
	id, err := peer.NewIdentity(nodeID, clusterID, ca, cert, key)
	if err != nil {
		return err
	}

	if seal != nil {
		if err := d.UseKey(seal); err != nil {
			return fmt.Errorf("saving the node's keys: %w", err)
		}
	}

	if len(endorsements) == 0 {
		endorsements = d.readCopy().Endorsements
	}

	id.SetEndorsements(endorsements)
	return d.StoreIdentity(id)
}

// StoreIdentity saves an identity. The copy is written first, so that it can repair the other files after a crash.
func (d *Dir) StoreIdentity(id *peer.Identity) error {
	if err := d.CopyIdentity(id); err != nil {
		return fmt.Errorf("saving the node's keys: %w", err)
	}

	for _, f := range []struct {
		name string
		data []byte
	}{{caFile, id.Authority}, {keyFile, id.PrivateKey()}, {certFile, id.Certificate.Leaf.Raw}, {NodeIDFile, []byte(id.NodeID)}, {ClusterIDFile, []byte(id.ClusterID)}} {
		if err := d.Write(f.name, f.data); err != nil {
			return fmt.Errorf("saving the node's keys: %w", err)
		}
	}
	return nil
}

// ReadID returns the member ID in a file, or "" if the file is missing or malformed.
func (d *Dir) ReadID(name string) string {
	b, err := d.Read(name)
	if err != nil || len(b) != len(RandomID()) {
		return ""
	}

	for _, c := range b {
		if (c < '0' || c > '9') && (c < 'a' || c > 'f') {
			return ""
		}
	}
	return string(b)
}

// ReserveID returns the ID under which to join, which stays the same until the join completes. It is never the node's
// current ID, which may have voted or be known to others.
func (d *Dir) ReserveID() (string, error) {
	next := d.ReadID(NextIDFile)
	if was, _ := d.LoadIdentity(""); next != "" && (was == nil || was.NodeID != next) {
		return next, nil
	}
	id := RandomID()
	return id, d.Write(NextIDFile, []byte(id))
}

// NewKeyAndRequest generates a private key and a certificate request for the given member ID.
func NewKeyAndRequest(id string) (key, csr []byte, err error) {
	if key, err = peer.NewKey(); err != nil {
		return nil, nil, err
	}
	csr, err = peer.NewRequest(key, id)
	return key, csr, err
}

// RandomID returns 16 random hexadecimal digits.
func RandomID() string { return hex.EncodeToString(RandomBytes(8)) }

// RandomBytes returns n cryptographically random bytes.
func RandomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails (crypto/rand, Go 1.24)
	return b
}

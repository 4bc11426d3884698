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

	return peer.NewIdentity(id, string(parts[0]), parts[1], parts[2], parts[3])
}

// SaveIdentity saves a member's certificates and keys. The cluster ID is written last, because the rest is ignored
// without it.
func (d *Dir) SaveIdentity(nodeID, clusterID string, ca, cert, key, seal []byte) error {
	for _, f := range []struct {
		name string
		data []byte // nil to skip the file
	}{{caFile, ca}, {keyFile, key}, {ClusterKeyFile, seal}, {certFile, cert}, {NodeIDFile, []byte(nodeID)}, {ClusterIDFile, []byte(clusterID)}} {
		if f.data == nil {
			continue
		}
		if err := d.Write(f.name, f.data); err != nil {
			return fmt.Errorf("saving the node's keys: %w", err)
		}
	}

	if seal != nil {
		d.SetKey(seal)
	}
	return nil
}

// RenewCertificate has issue sign a new certificate for the existing key, saves it, and returns the new identity.
func (d *Dir) RenewCertificate(id string, issue func(csr []byte) ([]byte, error)) (*peer.Identity, error) {
	key, err := d.Read(keyFile)
	if err != nil {
		return nil, err
	}

	csr, err := peer.NewRequest(key, id)
	if err != nil {
		return nil, err
	}

	cert, err := issue(csr)
	if err != nil {
		return nil, err
	}
	if err := d.Write(certFile, cert); err != nil {
		return nil, err
	}
	return d.LoadIdentity(id)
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

// CertificateRequest returns a key and a certificate request for a new member ID. A node that has a certificate keeps
// its key, so that a crash between writing the two files leaves a valid pair.
func (d *Dir) CertificateRequest(id string) (key, csr []byte, err error) {
	if was, _ := d.LoadIdentity(""); was == nil {
		return NewKeyAndRequest(id)
	}
	if key, err = d.Read(keyFile); err != nil {
		return nil, nil, err
	}
	csr, err = peer.NewRequest(key, id)
	return key, csr, err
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

package node

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// The files of a data directory. The server ID is in Raft's directory, because an ID must not outlive the votes it has
// cast.
const (
	raftDir        = "raft"
	tlsDir         = "tls"
	serverIDFile   = "raft/server-id"
	journalDir     = "journal"
	keyFile        = "tls/node.key"
	certFile       = "tls/node.crt"
	caFile         = "tls/ca.crt"
	clusterIDFile  = "tls/cluster-id"
	nodeIDFile     = "tls/node-id" // the ID that the certificate was issued to
	nextIDFile     = "join-id"     // the ID under which this node is trying to join
	clusterKeyFile = "cluster.key"
	tokenFile      = "admin.token"

	removedFile          = "removed-id"   // exists if this node was removed from its cluster; holds its ID
	historyDir           = "history"      // the health history
	windowFile           = "windows.json" // departures whose TTL windows must survive a restart
	auditFile            = "audit.jsonl"  // the node's own audit log
	breakGlassTokenFile  = "breakglass.token"
	breakGlassDrainsFile = "breakglass.json"    // local drains in force
	temporaryCertFile    = "acme-temporary.crt" // the self-signed certificate that is served until ACME issues one
)

// dataDir is a member's data directory. It holds the member's identity, and the cluster key that seals secrets.
type dataDir struct {
	rootPath   string
	mu         sync.RWMutex
	clusterKey []byte // nil until the node has joined, or while the key must be fetched from a peer
}

// newDataDir returns the data directory at path, without reading or creating it.
func newDataDir(path string) *dataDir { return &dataDir{rootPath: path} }

// withKey returns a Dir without files, which can only seal and unseal with key.
func withKey(key []byte) *dataDir { return &dataDir{clusterKey: key} }

// root returns the path of the directory itself.
func (d *dataDir) root() string { return d.rootPath }

// key returns the cluster key, or nil.
func (d *dataDir) key() []byte {
	d.mu.RLock()
	defer d.mu.RUnlock()
	return d.clusterKey
}

// setKey puts a cluster key in use, without saving it.
func (d *dataDir) setKey(key []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clusterKey = key
}

// path returns the path of a file in the directory.
func (d *dataDir) path(name string) string { return filepath.Join(d.rootPath, name) }

// read returns a file's content, or nil if it does not exist.
func (d *dataDir) read(name string) ([]byte, error) {
	b, err := os.ReadFile(d.path(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// write replaces a file atomically, and returns once it is on disk.
func (d *dataDir) write(name string, data []byte) error {
	path := d.path(name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return replaceFile(path, data, true)
}

// remove deletes a file if it exists.
func (d *dataDir) remove(name string) error {
	if err := os.Remove(d.path(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// loadKey reads the cluster key, if the directory has one.
func (d *dataDir) loadKey() error {
	b, err := d.read(clusterKeyFile)
	if err != nil {
		return err
	}
	if b != nil && len(b) != chacha20poly1305.KeySize {
		return fmt.Errorf("%s has %d bytes, not %d; copy it from another node of the cluster", d.path(clusterKeyFile), len(b), chacha20poly1305.KeySize)
	}
	d.setKey(b)
	return nil
}

// loadIdentity loads the member's identity for the cluster port. It returns nil if the member has not joined. Unless id is
// empty, the certificate must be for that ID.
func (d *dataDir) loadIdentity(id string) (*peer.Identity, error) {
	var parts [4][]byte
	for i, name := range []string{clusterIDFile, caFile, certFile, keyFile} {
		var err error
		if parts[i], err = d.read(name); err != nil {
			return nil, err
		}
		if parts[i] == nil {
			return nil, nil
		}
	}
	return peer.NewIdentity(id, string(parts[0]), parts[1], parts[2], parts[3])
}

// saveIdentity saves a member's certificates and keys. The cluster ID is written last, because the rest is ignored without it.
func (d *dataDir) saveIdentity(nodeID, clusterID string, ca, cert, key, seal []byte) error {
	for _, f := range []struct {
		name string
		data []byte // nil to skip the file
	}{{caFile, ca}, {keyFile, key}, {clusterKeyFile, seal}, {certFile, cert}, {nodeIDFile, []byte(nodeID)}, {clusterIDFile, []byte(clusterID)}} {
		if f.data == nil {
			continue
		}
		if err := d.write(f.name, f.data); err != nil {
			return fmt.Errorf("saving the node's keys: %w", err)
		}
	}
	if seal != nil {
		d.setKey(seal)
	}
	return nil
}

// renewCertificate has issue sign a new certificate for the existing key, saves it, and returns the new identity.
func (d *dataDir) renewCertificate(id string, issue func(csr []byte) ([]byte, error)) (*peer.Identity, error) {
	key, err := d.read(keyFile)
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
	if err := d.write(certFile, cert); err != nil {
		return nil, err
	}
	return d.loadIdentity(id)
}

// Seal encrypts a value with the cluster key (XChaCha20-Poly1305), bound to its name.
func (d *dataDir) Seal(name string, value []byte) ([]byte, error) {
	key := d.key()
	if key == nil {
		return nil, policy.Errorf(policy.Unavailable, "this node has no encryption key: it has not joined a cluster, or has not yet fetched the key from another node")
	}
	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, err
	}
	nonce := randomBytes(aead.NonceSize())
	return aead.Seal(nonce, nonce, value, []byte(name)), nil
}

// unseal decrypts a value that Seal encrypted under the same name.
func (d *dataDir) unseal(name string, sealed []byte) ([]byte, error) {
	key := d.key()
	if key == nil {
		return nil, errors.New("this node has no cluster key")
	}
	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, err
	}
	if len(sealed) < aead.NonceSize() {
		return nil, fmt.Errorf("the secret %q is damaged", name)
	}
	value, err := aead.Open(nil, sealed[:aead.NonceSize()], sealed[aead.NonceSize():], []byte(name))
	if err != nil {
		return nil, fmt.Errorf("the secret %q cannot be decrypted with this cluster's key", name)
	}
	return value, nil
}

// randomBytes returns n cryptographically random bytes.
func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails (crypto/rand, Go 1.24)
	return b
}

// randomID returns 16 random hexadecimal digits.
func randomID() string { return hex.EncodeToString(randomBytes(8)) }

// newAdminToken returns the bootstrap admin token and its record. It uses the given MERIDIAN_TOKEN, or 256 random bits if
// that is empty.
func newAdminToken(given string) (token string, record policy.Token, err error) {
	token = given
	if token == "" {
		token = "mer_" + base64.RawURLEncoding.EncodeToString(randomBytes(32))
	}
	if len(token) < 8 || strings.ContainsAny(token, " \t\r\n") {
		return "", policy.Token{}, fmt.Errorf("MERIDIAN_TOKEN is too short (%d characters) or contains whitespace; use at least 8 characters, ideally 32 random ones (openssl rand -hex 32)", len(token))
	}
	hash := sha256.Sum256([]byte(token))
	return token, policy.Token{ID: hex.EncodeToString(hash[:4]), Name: "bootstrap", Hash: hash[:], Role: policy.RoleAdmin}, nil
}

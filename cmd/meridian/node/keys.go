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
	raftDir     = "raft"
	tlsDir      = "tls"
	idFile      = "raft/server-id"
	journalDir  = "journal"
	keyFile     = "tls/node.key"
	certFile    = "tls/node.crt"
	caFile      = "tls/ca.crt"
	clusterFile = "tls/cluster-id"
	nodeIDFile  = "tls/node-id" // the ID that the certificate was issued to
	nextIDFile  = "join-id"     // the ID under which this node is trying to join
	sealFile    = "cluster.key"
	tokenFile   = "admin.token"

	expelledFile      = "removed-id"   // exists if this node was removed from its cluster; holds its ID
	historyDir        = "history"      // the health history
	windowFile        = "windows.json" // departures whose TTL windows must survive a restart
	actsFile          = "audit.jsonl"  // the node's own audit log
	glassTokenFile    = "breakglass.token"
	glassControlsFile = "breakglass.json"    // local drains in force
	temporaryFile     = "acme-temporary.crt" // the self-signed certificate that is served until ACME issues one
)

// keeper is a member's data directory. It holds the member's identity, and the cluster key that seals secrets.
type keeper struct {
	dir  string
	mu   sync.RWMutex
	seal []byte // nil until the node has joined, or while the key must be fetched from a peer
}

// newKeeper returns the data directory at path, without reading or creating it.
func newKeeper(path string) *keeper { return &keeper{dir: path} }

// keeperWithKey returns a Dir without files, which can only seal and unseal with key.
func keeperWithKey(key []byte) *keeper { return &keeper{seal: key} }

// root returns the path of the directory itself.
func (k *keeper) root() string { return k.dir }

// key returns the cluster key, or nil.
func (k *keeper) key() []byte {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.seal
}

// setKey puts a cluster key in use, without saving it.
func (k *keeper) setKey(key []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seal = key
}

// path returns the path of a file in the directory.
func (k *keeper) path(name string) string { return filepath.Join(k.dir, name) }

// read returns a file's content, or nil if it does not exist.
func (k *keeper) read(name string) ([]byte, error) {
	b, err := os.ReadFile(k.path(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// write replaces a file atomically, and returns once it is on disk.
func (k *keeper) write(name string, data []byte) error {
	path := k.path(name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return replaceFile(path, data, true)
}

// remove deletes a file if it exists.
func (k *keeper) remove(name string) error {
	if err := os.Remove(k.path(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// load reads the cluster key, if the directory has one.
func (k *keeper) load() error {
	b, err := k.read(sealFile)
	if err != nil {
		return err
	}
	if b != nil && len(b) != chacha20poly1305.KeySize {
		return fmt.Errorf("%s has %d bytes, not %d; copy it from another node of the cluster", k.path(sealFile), len(b), chacha20poly1305.KeySize)
	}
	k.setKey(b)
	return nil
}

// identity loads the member's identity for the cluster port. It returns nil if the member has not joined. Unless id is
// empty, the certificate must be for that ID.
func (k *keeper) identity(id string) (*peer.Identity, error) {
	var parts [4][]byte
	for i, name := range []string{clusterFile, caFile, certFile, keyFile} {
		var err error
		if parts[i], err = k.read(name); err != nil {
			return nil, err
		}
		if parts[i] == nil {
			return nil, nil
		}
	}
	return peer.NewIdentity(id, string(parts[0]), parts[1], parts[2], parts[3])
}

// keep saves a member's certificates and keys. The cluster ID is written last, because the rest is ignored without it.
func (k *keeper) keep(nodeID, clusterID string, ca, cert, key, seal []byte) error {
	for _, f := range []struct {
		name string
		data []byte // nil to skip the file
	}{{caFile, ca}, {keyFile, key}, {sealFile, seal}, {certFile, cert}, {nodeIDFile, []byte(nodeID)}, {clusterFile, []byte(clusterID)}} {
		if f.data == nil {
			continue
		}
		if err := k.write(f.name, f.data); err != nil {
			return fmt.Errorf("saving the node's keys: %w", err)
		}
	}
	if seal != nil {
		k.setKey(seal)
	}
	return nil
}

// renew has issue sign a new certificate for the existing key, saves it, and returns the new identity.
func (k *keeper) renew(id string, issue func(csr []byte) ([]byte, error)) (*peer.Identity, error) {
	key, err := k.read(keyFile)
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
	if err := k.write(certFile, cert); err != nil {
		return nil, err
	}
	return k.identity(id)
}

// Seal encrypts a value with the cluster key (XChaCha20-Poly1305), bound to its name.
func (k *keeper) Seal(name string, value []byte) ([]byte, error) {
	key := k.key()
	if key == nil {
		return nil, policy.Errorf(policy.Unavailable, "this node has no encryption key: it has not joined a cluster, or has not yet fetched the key from another node")
	}
	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, err
	}
	nonce := random(aead.NonceSize())
	return aead.Seal(nonce, nonce, value, []byte(name)), nil
}

// open decrypts a value that Seal encrypted under the same name.
func (k *keeper) open(name string, sealed []byte) ([]byte, error) {
	key := k.key()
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

// random returns n cryptographically random bytes.
func random(n int) []byte {
	b := make([]byte, n)
	rand.Read(b) // never fails (crypto/rand, Go 1.24)
	return b
}

// randomID returns 16 random hexadecimal digits.
func randomID() string { return hex.EncodeToString(random(8)) }

// newToken returns the bootstrap admin token and its record. It uses the given MERIDIAN_TOKEN, or 256 random bits if
// that is empty.
func newToken(given string) (token string, record policy.Token, err error) {
	token = given
	if token == "" {
		token = "mer_" + base64.RawURLEncoding.EncodeToString(random(32))
	}
	if len(token) < 8 || strings.ContainsAny(token, " \t\r\n") {
		return "", policy.Token{}, fmt.Errorf("MERIDIAN_TOKEN is too short (%d characters) or contains whitespace; use at least 8 characters, ideally 32 random ones (openssl rand -hex 32)", len(token))
	}
	hash := sha256.Sum256([]byte(token))
	return token, policy.Token{ID: hex.EncodeToString(hash[:4]), Name: "bootstrap", Hash: hash[:], Role: policy.RoleAdmin}, nil
}

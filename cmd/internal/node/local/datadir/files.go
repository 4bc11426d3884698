package datadir

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
)

// The files of a data directory. The server ID is in Raft's directory, because an ID must not outlive the votes it has
// cast.
const (
	RaftDir        = "raft"
	TLSDir         = "tls"
	ServerIDFile   = "raft/server-id"
	JournalDir     = "journal"
	keyFile        = "tls/node.key"
	certFile       = "tls/node.crt"
	caFile         = "tls/ca.crt"
	ClusterIDFile  = "tls/cluster-id"
	NodeIDFile     = "tls/node-id"   // the ID that the certificate was issued to
	identityFile   = "identity.json" // a copy of the files in TLSDir
	RosterFile     = "members.json"  // the members' public keys
	NextIDFile     = "join-id"       // the ID under which this node is trying to join
	ClusterKeyFile = "cluster.key"
	spareKeysFile  = "spare.keys" // further cluster keys, during a rekey
	TokenFile      = "admin.token"
	LocalTokenFile = localadmin.TokenFile
	PassphraseFile = "backup.passphrase" // generated for a node whose backups name it

	OldestPeerFile       = "oldest-peer"    // the lowest feature level beside which the version that last started runs
	RemovedFile          = "removed-id"     // exists if this node was removed from its cluster; holds its ID
	HistoryDir           = "history"        // the health history
	WindowFile           = "windows.json"   // departures whose TTL windows must survive a restart
	BaselineFile         = "baselines.json" // the usual rates of drained servers
	AuditFile            = "audit.jsonl"    // the node's own audit log
	AuditCursorFile      = "logged.json"    // the last audit entry in the process log
	BreakGlassTokenFile  = "breakglass.token"
	BreakGlassDrainsFile = "breakglass.json"    // local drains in force
	SuspendedDrainsFile  = "suspended.json"     // the cluster's drains that do not apply on this node
	IslandFile           = "island.json"        // the failures that this node found in island mode
	PromotionsFile       = "promotions.json"    // the database promotions that this node follows before the cluster does
	TemporaryCertFile    = "acme-temporary.crt" // the self-signed certificate that is served until ACME issues one

	GeoDir       = "geo" // the last good copies of the geolocation files
	GeoCopyFile  = "geo/database.mmdb"
	ASNCopyFile  = "geo/asn.mmdb"
	AnsweredFile = "dns-answered.json" // the other nodes' DNS addresses that have answered this one
	ReachedFile  = "reached.json"      // the pools in other regions that have replied to this node's probes
)

// A damaged file does not stop a node from starting if its content can be had from another file, the state or other
// nodes. The damaged copy is kept beside its replacement.
const (
	DamagedSuffix = ".damaged"
	AsideSuffix   = ".aside" // for data that is intact but obsolete
)

// Dir is a member's data directory. It holds the member's identity, and the cluster key that seals secrets.
type Dir struct {
	rootPath   string
	mu         sync.RWMutex
	clusterKey []byte // nil until the node has joined, or while the key must be fetched from a peer
	spareKeys  [][]byte
	keyFiles   sync.Mutex // held while keys are written
}

// New returns the data directory at path, without reading or creating it.
func New(path string) *Dir { return &Dir{rootPath: path} }

// WithKey returns a Dir without files, which can only seal with key, and unseal with key and the spare keys.
func WithKey(key []byte, spare ...[]byte) *Dir { return &Dir{clusterKey: key, spareKeys: spare} }

// Root returns the path of the directory itself.
func (d *Dir) Root() string { return d.rootPath }

// Path returns the path of a file in the directory.
func (d *Dir) Path(name string) string { return filepath.Join(d.rootPath, name) }

// Read returns a file's content, or nil if it does not exist.
func (d *Dir) Read(name string) ([]byte, error) {
	b, err := os.ReadFile(d.Path(name))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// Write replaces a file atomically, and returns once it is on disk.
func (d *Dir) Write(name string, data []byte) error {
	path := d.Path(name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteBytes(path, atomicfile.Options{Durable: true}, data)
}

// Remove deletes a file if it exists.
func (d *Dir) Remove(name string) error {
	if err := os.Remove(d.Path(name)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// SetAside renames a file or directory by adding suffix, replacing anything of that name. It does nothing if the file
// does not exist.
func (d *Dir) SetAside(name, suffix string) error {
	path := d.Path(name)
	if _, err := os.Lstat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(path + suffix); err != nil {
		return err
	}
	return os.Rename(path, path+suffix)
}

// ReplaceDamaged writes a file, first setting aside any damaged copy.
func (d *Dir) ReplaceDamaged(name string, data []byte) error {
	if err := d.SetAside(name, DamagedSuffix); err != nil {
		return err
	}
	return d.Write(name, data)
}

// Update writes a file unless it has that content already. It sets aside a file that cannot be read.
func (d *Dir) Update(name string, data []byte) error {
	saved, err := d.Read(name)
	if err != nil {
		return d.ReplaceDamaged(name, data)
	}
	if bytes.Equal(saved, data) {
		return nil
	}
	return d.Write(name, data)
}

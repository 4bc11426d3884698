package reload

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/nodeconfig"
	"github.com/meridian-gtm/meridian/policy/geo"
)

// geoDatabases combines the location database and the ASN database, which are reloaded separately.
type geoDatabases struct {
	set func(*geo.Table)

	mu    sync.Mutex
	table *geo.Table
	asns  *geo.ASNs // nil without an ASN database
}

// use replaces whichever database is not nil, and publishes the combination.
func (g *geoDatabases) use(table *geo.Table, asns *geo.ASNs) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if table != nil {
		g.table = table
	}
	if asns != nil {
		g.asns = asns
	}
	g.set(g.table.WithASNs(g.asns))
}

// OpenGeo loads the configured location database, if there is one, and likewise the ASN database.
// It passes the result to set, and returns watchers that do so again when a file changes.
func OpenGeo(cfg nodeconfig.Geo, set func(*geo.Table), log *slog.Logger) (list []*Watcher, err error) {
	g := &geoDatabases{set: set}
	database := &databaseFile{file: cfg.Database, read: func(name string, data []byte) error {
		t, err := geo.Load(data, name)
		if err == nil {
			g.use(t, nil)
		}
		return err
	}}

	numbers := &databaseFile{file: cfg.ASN, read: func(name string, data []byte) error {
		a, err := geo.LoadASN(name, data)
		if err == nil {
			g.use(nil, a)
		}
		return err
	}}

	if cfg.Database == "" {
		g.use(geo.Deferred(), nil)
	} else {
		w := &Watcher{description: "the geographic database", files: []string{cfg.Database}, load: database.load, log: log}
		if err := w.loadFirst(); err != nil {
			return nil, fmt.Errorf("geo.database: %w", err)
		}
		list = append(list, w)
	}

	if cfg.ASN != "" {
		w := &Watcher{description: "the ASN database", files: []string{cfg.ASN}, load: numbers.load, log: log}
		if err := w.loadFirst(); err != nil {
			return nil, fmt.Errorf("geo.asn: %w", err)
		}
		list = append(list, w)
	}
	return list, nil
}

// databaseFile is a database file, with the checksum of the content last loaded.
type databaseFile struct {
	file string
	read func(name string, data []byte) error
	sum  [32]byte
}

// load parses the file if its content has changed.
func (f *databaseFile) load() (changed bool, err error) {
	data, err := os.ReadFile(f.file)
	if err != nil {
		return false, err
	}

	sum := sha256.Sum256(data)
	if sum == f.sum {
		return false, nil
	}
	if err := f.read(filepath.Base(f.file), data); err != nil {
		return false, err
	}

	f.sum = sum
	return true, nil
}

package reload

import (
	"crypto/sha256"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// geoDatabases combines the location database and the ASN database, which are reloaded separately.
type geoDatabases struct {
	files []*databaseFile

	mu    sync.Mutex
	set   func(*geo.Table) // nil until FollowGeo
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
	if g.set != nil {
		g.set(g.table.WithASNs(g.asns))
	}
}

// FollowGeo passes the geographic data to set, now and whenever a file changes. It must be called before Run.
func (f *Files) FollowGeo(set func(*geo.Table)) {
	f.geo.set = set
	f.geo.use(nil, nil)
}

// openGeo loads the configured databases. Without a location database, it selects the built-in data.
func (f *Files) openGeo(cfg nodeconfig.Geo, dir *datadir.Dir) {
	g := &f.geo
	places := &databaseFile{file: cfg.Database, dir: dir, copyName: datadir.GeoCopyFile, read: func(name string, data []byte) error {
		t, err := geo.Load(data, name)
		if err == nil {
			g.use(t, nil)
		}
		return err
	}}

	numbers := &databaseFile{file: cfg.ASN, dir: dir, copyName: datadir.ASNCopyFile, read: func(name string, data []byte) error {
		a, err := geo.LoadASN(name, data)
		if err == nil {
			g.use(nil, a)
		}
		return err
	}}

	f.openDatabase("geo.database", places, alarm.WithoutPlaces)
	f.openDatabase("geo.asn", numbers, alarm.WithoutASNs)
	if g.table == nil {
		g.use(geo.Deferred(), nil)
	}
}

// openDatabase loads a database if it is configured, from its last good copy if the file is broken. without describes
// the effect of having neither.
func (f *Files) openDatabase(setting string, d *databaseFile, without string) {
	if d.file == "" {
		return
	}

	f.geo.files = append(f.geo.files, d)
	f.watch(&watcher{setting: setting, files: []string{d.file}, load: d.load, effect: func() (*alarm.Kind, string) {
		if d.loaded.Load() {
			return alarm.FileBroken.Mild(), "this node uses its last good copy"
		}
		return alarm.FileBroken, without
	}})

	if !d.loaded.Load() {
		_, _ = d.loadFrom(d.dir.Path(d.copyName)) // the alarm tells whether there was a copy
	}
}

// saveCopies writes newly loaded databases to the data directory.
func (f *Files) saveCopies() {
	for _, d := range f.geo.files {
		if err := d.saveCopy(); err != nil {
			f.log.Warn("could not keep a copy of a geolocation file, for use if it breaks", "file", d.file, "error", err)
		}
	}
}

// databaseFile is a database file and its last good copy.
type databaseFile struct {
	file     string
	dir      *datadir.Dir
	copyName string
	read     func(name string, data []byte) error

	sum     [32]byte               // of the content in use
	loaded  atomic.Bool            // there is such content
	unsaved atomic.Pointer[[]byte] // that content, until saveCopy takes it
}

// load parses the file if its content has changed.
func (f *databaseFile) load() (changed bool, err error) { return f.loadFrom(f.file) }

// loadFrom is like load for the file at path.
func (f *databaseFile) loadFrom(path string) (changed bool, err error) {
	data, err := os.ReadFile(path)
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
	f.loaded.Store(true)
	f.unsaved.Store(&data)
	return true, nil
}

// saveCopy replaces the copy with newly loaded content, unless they are equal.
func (f *databaseFile) saveCopy() error {
	data := f.unsaved.Swap(nil)
	if data == nil || hasChecksum(f.dir.Path(f.copyName), sha256.Sum256(*data)) {
		return nil
	}
	return f.dir.Write(f.copyName, *data)
}

// hasChecksum reports whether a file can be read and has the given SHA-256 sum.
func hasChecksum(path string, sum [32]byte) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()

	hash := sha256.New()
	_, err = io.Copy(hash, file)
	return err == nil && [32]byte(hash.Sum(nil)) == sum
}

package reload

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/maxmind/mmdbwriter"
	"github.com/maxmind/mmdbwriter/mmdbtype"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
)

// countryFile returns a database that puts 192.0.2.0/24 in a country.
func countryFile(t *testing.T, country string) []byte {
	t.Helper()
	return geoFile(t, "GeoLite2-Country", mmdbtype.Map{"country": mmdbtype.Map{"iso_code": mmdbtype.String(country)}})
}

// asnFile returns a database that gives 192.0.2.0/24 an AS number.
func asnFile(t *testing.T, n uint32) []byte {
	t.Helper()
	return geoFile(t, "GeoLite2-ASN", mmdbtype.Map{"autonomous_system_number": mmdbtype.Uint32(n)})
}

func geoFile(t *testing.T, databaseType string, record mmdbtype.Map) []byte {
	t.Helper()
	tree, err := mmdbwriter.New(mmdbwriter.Options{DatabaseType: databaseType, IncludeReservedNetworks: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := tree.Insert(&net.IPNet{IP: net.IP{192, 0, 2, 0}, Mask: net.CIDRMask(24, 32)}, record); err != nil {
		t.Fatal(err)
	}

	var b bytes.Buffer
	if _, err := tree.WriteTo(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// geoWatch records the databases that the watchers load, and their log.
type geoWatch struct {
	*Files
	sets int
	now  *geo.Table
	log  bytes.Buffer
}

func watchGeo(t *testing.T, cfg nodeconfig.Geo) (*geoWatch, error) {
	w := watchConfig(nodeconfig.Config{DataDir: t.TempDir(), Geo: cfg})
	return w, w.Err()
}

func watchConfig(cfg nodeconfig.Config) *geoWatch {
	w := &geoWatch{}
	w.Files = Open(cfg, slog.New(slog.NewTextHandler(&w.log, nil)), prometheus.NewRegistry())
	w.FollowGeo(func(t *geo.Table) {
		w.sets++
		w.now = t
	})
	return w
}

func (w *geoWatch) poll() {
	for _, f := range w.watchers {
		f.reloadIfChanged()
	}
}

// country returns the country of 192.0.2.1 in the current database.
func (w *geoWatch) country() string {
	place, _ := w.now.Lookup(netip.MustParseAddr("192.0.2.1"))
	return w.now.Places()[place].Country
}

// errors returns the number of errors logged since the last call.
func (w *geoWatch) errors() int {
	n := strings.Count(w.log.String(), "level=ERROR")
	w.log.Reset()
	return n
}

// The file is reloaded when it changes. An invalid or missing one is logged once, and the old data stays in use.
func TestGeodataFollowsItsFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "geo.mmdb")
	if _, err := watchGeo(t, nodeconfig.Geo{Database: file}); err == nil || !strings.Contains(err.Error(), "geo.database") {
		t.Errorf("without the file: %v", err)
	}

	replace := func(b []byte) {
		t.Helper()
		if err := os.WriteFile(file+".new", b, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(file+".new", file); err != nil {
			t.Fatal(err)
		}
	}

	germany, japan := countryFile(t, "DE"), countryFile(t, "JP")
	replace(germany)
	w, err := watchGeo(t, nodeconfig.Geo{Database: file})
	if err != nil {
		t.Fatal(err)
	}

	for i, c := range []struct {
		do      func()
		country string
		sets    int
		errors  int
	}{
		{func() {}, "DE", 1, 0},
		{func() { replace(germany) }, "DE", 1, 0}, // a new file with the same content
		{func() { replace(japan) }, "JP", 2, 0},
		{func() { replace(germany[:len(germany)/2]) }, "JP", 2, 1}, // half copied
		{func() {}, "JP", 2, 0},
		{func() { replace([]byte("not a database")) }, "JP", 2, 1}, // a different error is logged too
		{func() { _ = os.Remove(file) }, "JP", 2, 1},               // and so is its deletion
		{func() { replace(japan) }, "JP", 2, 0},                    // restored
		{func() { _ = os.Remove(file) }, "JP", 2, 1},
		{func() {}, "JP", 2, 0},
		{func() { replace(germany) }, "DE", 3, 0},
		{func() { // overwritten in place, with the same length
			if err := os.WriteFile(file, japan, 0o600); err != nil {
				t.Fatal(err)
			}
			_ = os.Chtimes(file, time.Time{}, time.Now().Add(time.Hour))
		}, "JP", 4, 0},
	} {
		c.do()
		w.poll()
		if got := w.errors(); w.country() != c.country || w.sets != c.sets || got != c.errors {
			t.Fatalf("step %d: in %s after %d sets with %d errors logged; want %s, %d, %d", i, w.country(), w.sets, got, c.country, c.sets, c.errors)
		}
	}
}

// Run polls the file every filePoll, and the embedded data has no watcher.
func TestGeodataRun(t *testing.T) {
	file := filepath.Join(t.TempDir(), "geo.mmdb")
	germany, japan := countryFile(t, "DE"), countryFile(t, "JP")
	write := func(b []byte) {
		if err := os.WriteFile(file, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	write(germany)
	synctest.Test(t, func(t *testing.T) {
		w, err := watchGeo(t, nodeconfig.Geo{Database: file})
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- w.Run(ctx) }()
		_ = os.Remove(file)
		write(japan)
		time.Sleep(filePoll)
		synctest.Wait()

		if w.country() != "JP" {
			t.Errorf("after a poll it says %s", w.country())
		}

		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})

	w, err := watchGeo(t, nodeconfig.Geo{})
	if err != nil || w.watchers != nil {
		t.Fatalf("embedded: %v", err)
	}
	if table, err := w.now.WithCountries(); err != nil || table.Source().Kind != geo.KindCountry {
		t.Errorf("embedded: %v", err)
	}
}

// The two databases are reloaded independently: an invalid one does not affect the other.
func TestGeodataHasAnASNFile(t *testing.T) {
	dir := t.TempDir()
	cfg := nodeconfig.Geo{Database: filepath.Join(dir, "geo.mmdb"), ASN: filepath.Join(dir, "asn.mmdb")}
	write := func(file string, b []byte) {
		t.Helper()
		if err := os.WriteFile(file+".new", b, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(file+".new", file); err != nil {
			t.Fatal(err)
		}
	}

	write(cfg.Database, countryFile(t, "DE"))
	if _, err := watchGeo(t, cfg); err == nil || !strings.Contains(err.Error(), "geo.asn") {
		t.Errorf("without the ASN file: %v", err)
	}

	write(cfg.ASN, countryFile(t, "DE"))
	if _, err := watchGeo(t, cfg); err == nil || !strings.Contains(err.Error(), "geo.asn: ASN database asn.mmdb (GeoLite2-Country)") {
		t.Errorf("with a file of countries for it: %v", err)
	}

	write(cfg.ASN, asnFile(t, 64500))
	w, err := watchGeo(t, cfg)
	if err != nil {
		t.Fatal(err)
	}

	for i, c := range []struct {
		do      func()
		country string
		asn     uint32
		errors  int
	}{
		{func() {}, "DE", 64500, 0},
		{func() { write(cfg.ASN, asnFile(t, 64501)) }, "DE", 64501, 0},
		{func() { write(cfg.Database, countryFile(t, "JP")) }, "JP", 64501, 0},
		{func() { write(cfg.ASN, []byte("no database")) }, "JP", 64501, 1},
		{func() { write(cfg.Database, countryFile(t, "DE")) }, "DE", 64501, 0},
	} {
		c.do()
		w.poll()
		if f := w.now.Find(netip.MustParseAddr("192.0.2.1")); f.Place.Country != c.country || f.ASN != c.asn || w.errors() != c.errors {
			t.Fatalf("step %d: %+v, want %s of AS%d", i, f, c.country, c.asn)
		}
	}

	if w, err := watchGeo(t, nodeconfig.Geo{ASN: cfg.ASN + "x"}); err == nil {
		t.Errorf("it opens a file that is not there: %v", w)
	}
}

func TestBrokenDatabaseFallsBack(t *testing.T) {
	cfg := nodeconfig.Config{DataDir: t.TempDir(), Geo: nodeconfig.Geo{Database: filepath.Join(t.TempDir(), "geo.mmdb")}}
	expect := func(when string, w *geoWatch, alarms, critical int) {
		t.Helper()
		var a policy.Alarms
		w.AddAlarms(&a)
		if len(a.Warnings) != alarms || len(a.Critical) != critical {
			t.Errorf("%s: got %+v, want %d alarms, %d of them critical", when, a.Coded, alarms, critical)
		}
	}

	w := watchConfig(cfg)
	expect("without a file or a copy", w, 1, 1)
	if w.now == nil {
		t.Error("the built-in data is not in use")
	}

	japan := countryFile(t, "JP")
	nodetest.Must(t, os.WriteFile(cfg.Geo.Database, japan, 0o600))
	w.poll()
	w.saveCopies()
	expect("with a good file", w, 0, 0)

	nodetest.Must(t, os.WriteFile(cfg.Geo.Database, japan[:40], 0o600))
	w.poll()
	w.saveCopies()
	expect("with a truncated file", w, 1, 0)

	w = watchConfig(cfg)
	expect("after a restart", w, 1, 0)
	if got := w.country(); got != "JP" {
		t.Errorf("after a restart, the client is in %q; the last good copy says JP", got)
	}
}

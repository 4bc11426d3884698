package reload

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// Files holds the content of the files that a node's configuration names.
type Files struct {
	API, DNS *Certificate // nil unless the listener has certificate files, or gets its certificate from OpenACME
	Config   *ConfigFile  // the configuration itself; may be nil

	geo      geoDatabases
	watchers []*watcher
	log      *slog.Logger
}

// Open loads the files, and registers their metrics. It does without those that are broken, which [Files.Err] reports.
// It writes nothing, so another process may still own the data directory.
func Open(cfg nodeconfig.Config, log *slog.Logger, reg prometheus.Registerer) *Files {
	f := &Files{log: log}
	f.openGeo(cfg.Geo, datadir.New(cfg.DataDir))

	if t := cfg.API.TLS; t != nil {
		f.API = f.openCertificate("api.tls", "the API with a valid certificate", t.Cert, t.Key)
		reg.MustRegister(ExpiryGauge("api", f.API.expires))
	}
	if t := cfg.DNS.TLS; len(t.Listen) > 0 && !cfg.ACMEForDNS() {
		f.DNS = f.openCertificate("dns.tls", "DNS over TLS", t.Cert, t.Key)
		reg.MustRegister(ExpiryGauge("dns", f.DNS.expires))
	}
	if cfg.ACME != nil {
		f.watchACME(cfg.ACME)
	}

	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "meridian_node_file_failed", Help: "1 while a certificate, geolocation or ACME file cannot be loaded.",
	}, func() float64 {
		if f.Err() != nil {
			return 1
		}
		return 0
	}))
	return f
}

// watch loads a watcher's files, and has Run watch them.
func (f *Files) watch(w *watcher) {
	w.log = f.log
	w.loadFirst()
	f.watchers = append(f.watchers, w)
}

// watchACME checks the files that the ACME manager reads by itself.
func (f *Files) watchACME(cfg *acme.Config) {
	var files []string
	if cfg.CA != "" {
		files = append(files, cfg.CA)
	}
	if cfg.EAB != nil {
		files = append(files, cfg.EAB.KeyFile)
	}

	f.watch(&watcher{
		setting: "acme", files: files,
		load: func() (bool, error) {
			_, err := acme.New(cfg, acme.Node{})
			return false, err
		},
		effect: func() (*alarm.Kind, string) {
			return alarm.FileBroken.Mild(), "this node may be unable to renew its certificate"
		},
	})
}

// Err returns an error that names each broken file, or nil.
func (f *Files) Err() error {
	var list []error
	for _, w := range f.watchers {
		list = append(list, w.err())
	}
	return errors.Join(list...)
}

// AddAlarms raises an alarm for each broken file. It is critical if the node has no earlier content to use.
func (f *Files) AddAlarms(a *policy.Alarms) {
	for _, w := range f.watchers {
		if err := w.err(); err != nil {
			kind, effect := w.effect()
			kind.Raise(a, "a file cannot be loaded, so %s; replace the file, which needs no restart: %v", effect, err)
		}
	}

	if f.Config != nil {
		f.Config.AddAlarms(a)
	}
}

// Run watches the files, and keeps copies of the geographic databases, until ctx is done.
func (f *Files) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()

	if f.Config != nil {
		all.Go(func() { _ = f.Config.Run(ctx) }) // it never fails
	}
	for _, w := range f.watchers {
		w.logFailure()
		all.Go(func() { _ = timing.Every(ctx, filePoll, w.reloadIfChanged) })
	}

	f.saveCopies()
	return timing.Every(ctx, filePoll, f.saveCopies)
}

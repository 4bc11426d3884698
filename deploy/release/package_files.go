package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"
)

// fileSet holds the contents of files by path.
type fileSet map[string][]byte

// packagedFiles maps patterns in the repository to the directories in which nfpm.yml expects those files.
var packagedFiles = map[string]string{
	"deploy/package/*":                 "",
	"deploy/package/node.yaml":         "share/",
	"deploy/examples/*/*.zone":         "share/",
	"deploy/examples/*/*.sh":           "share/examples/",
	"deploy/examples/drill/*.yml":      "share/examples/",
	"deploy/prometheus/alerts.yml":     "share/prometheus/",
	"deploy/prometheus/prometheus.yml": "share/prometheus/",
	"deploy/anycast/*":                 "share/anycast/",
	"deploy/grafana/*":                 "share/grafana/",
	"*.md":                             "doc/",
}

// packageFiles collects the files that all packages share. It runs the binary for its help and completion scripts.
func packageFiles(binary string) (fileSet, error) {
	files := fileSet{}
	for pattern, dir := range packagedFiles {
		names, err := filepath.Glob(pattern)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if files[dir+filepath.Base(name)], err = os.ReadFile(name); err != nil {
				return nil, err
			}
		}
	}

	if err := files.addManual(); err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(unitEdits)) {
		unit, err := os.ReadFile("deploy/systemd/" + name)
		if err != nil {
			return nil, err
		}
		if files[name], err = packagedUnit(name, unit); err != nil {
			return nil, err
		}
	}

	for _, shell := range []string{"bash", "zsh", "fish"} {
		var err error
		if files["completion."+shell], err = output(exec.Command(binary, "completion", shell)); err != nil {
			return nil, err
		}
	}
	return files, addManPages(files, binary, nil, "self-hosted global traffic manager")
}

// addManual adds every page and picture in docs/.
func (f fileSet) addManual() error {
	return filepath.WalkDir("docs", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(name) == ".go" {
			return err
		}
		f["doc/"+name], err = os.ReadFile(name)
		return err
	})
}

// unitEdits turn the units for manual installs into the packaged ones. The node's system user reads node.yaml directly.
var unitEdits = map[string][]struct{ pattern, replacement string }{
	"meridian.service": {
		{`\A(#.*\n)+`, "# To change this unit, run: systemctl edit meridian\n"},
		{`Documentation=.*`, "Documentation=man:meridian-serve(1)"},
		{`ExecStart=.*`, "ExecStart=/usr/bin/meridian serve --config /etc/meridian/node.yaml"},
		{`# It does not pick up changes.*`, "# It also rereads node.yaml."},
		{`DynamicUser=yes`, "User=meridian\nGroup=meridian\nRemoveIPC=yes\nRestrictSUIDSGID=yes"},
		{`#.*\nLoadCredential=.*\n`, ""},
	},
	"meridian-sidecar.service": {
		{`\A(#.*\n)+`, "# To change this unit, run: systemctl edit meridian-sidecar\n"},
		{`Documentation=.*`, "Documentation=man:meridian-sidecar(1)"},
		{`/usr/local/bin/`, "/usr/bin/"},
	},
}

// packagedUnit applies the unitEdits for a name, and returns an error if one no longer matches.
func packagedUnit(name string, unit []byte) ([]byte, error) {
	for _, edit := range unitEdits[name] {
		pattern := regexp.MustCompile(edit.pattern)
		if !pattern.Match(unit) {
			return nil, fmt.Errorf("%s no longer matches %s; update unitEdits", name, pattern)
		}
		unit = pattern.ReplaceAllLiteral(unit, []byte(edit.replacement))
	}
	return unit, nil
}

// write saves the files under dir, with modes and times that do not depend on the umask or the clock.
func (f fileSet) write(dir string, date time.Time) error {
	for name, data := range f {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, data, 0o644)); err != nil {
			return err
		}
	}

	return filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if entry.IsDir() || entry.Name() == "meridian" {
			mode = 0o755
		}
		return errors.Join(os.Chmod(file, mode), os.Chtimes(file, date, date))
	})
}

func gzipped(data []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(data) // writing to memory cannot fail
	_ = w.Close()
	return b.Bytes()
}

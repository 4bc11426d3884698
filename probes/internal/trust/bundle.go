package trust

import (
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// Where crypto/x509 looks on Linux. It reads them only once in the life of a process.
var (
	bundleFiles = []string{
		"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
		"/etc/pki/tls/cacert.pem", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
	}
	bundleDirectories = []string{"/etc/ssl/certs", "/etc/pki/tls/certs"}
)

// A Bundle holds the system's certificate authorities, and follows changes to their files. The zero value is ready to use.
type Bundle struct {
	mu      sync.Mutex
	roots   *x509.CertPool
	found   bool
	sources map[string]fs.FileInfo // by path; nil for one that is missing
	checked time.Time
}

// Roots returns the authorities as they were at most maxAge ago, and whether there are any. It returns the same pool until
// they change. Outside Linux the pool is nil, which leaves verification to the platform.
func (b *Bundle) Roots(maxAge time.Duration) (roots *x509.CertPool, found bool) {
	if runtime.GOOS != "linux" {
		return nil, true
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	if time.Since(b.checked) >= maxAge {
		if b.changed() {
			b.load()
		}
		b.checked = time.Now()
	}
	return b.roots, b.found
}

// changed reports whether the files need to be read.
func (b *Bundle) changed() bool {
	for path, was := range b.sources {
		is, _ := os.Stat(path)
		if was == nil && is == nil {
			continue
		}
		if !os.SameFile(was, is) || !was.ModTime().Equal(is.ModTime()) || was.Size() != is.Size() || was.Mode() != is.Mode() {
			return true
		}
	}
	return b.sources == nil
}

// load reads the first bundle that exists, and every file in the directories.
func (b *Bundle) load() {
	files, directories := bundleFiles, bundleDirectories
	if path := os.Getenv("SSL_CERT_FILE"); path != "" {
		files = []string{path}
	}
	if paths := os.Getenv("SSL_CERT_DIR"); paths != "" {
		directories = filepath.SplitList(paths)
	}

	roots := x509.NewCertPool()
	sources := map[string]fs.FileInfo{}
	var found bool
	var failures error
	read := func(path string) bool {
		sources[path], _ = os.Stat(path)
		text, err := os.ReadFile(path)
		found = roots.AppendCertsFromPEM(text) || found
		failures = errors.Join(failures, err)
		return err == nil
	}

	for _, path := range files {
		if read(path) {
			break
		}
	}

	for _, dir := range directories {
		sources[dir], _ = os.Stat(dir)
		entries, err := os.ReadDir(dir)
		failures = errors.Join(failures, err)
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			if _, done := sources[path]; !done && !isLocalLink(path) {
				read(path)
			}
		}
	}

	// A part of the authorities would make good servers look untrusted, so keep the old ones until the next attempt.
	if errors.Is(failures, syscall.EMFILE) || errors.Is(failures, syscall.ENFILE) || errors.Is(failures, syscall.EIO) {
		if b.roots == nil {
			b.roots = x509.NewCertPool()
		}
		return
	}

	b.sources = sources
	b.found = found
	if !roots.Equal(b.roots) {
		b.roots = roots
	}
}

// isLocalLink reports whether path is a link to a file in the same directory, as openssl rehash makes them.
func isLocalLink(path string) bool {
	target, err := os.Readlink(path)
	return err == nil && filepath.Base(target) == target
}

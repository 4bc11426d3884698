package harness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
)

var (
	mainRunning bool
	privateDir  string // holds this process's link to the binary
)

// Main runs a package's tests, and then removes this process's link to the binary. Every package that uses [Binary]
// must call it from TestMain.
//
// If MERIDIAN_TEST_RACE is set, the binary is built with the race detector, and any data race in it fails the package.
func Main(m *testing.M) {
	mainRunning = true
	run := m.Run
	if raced {
		run = func() int { return runWatchingForRaces(m) }
	}

	code := run()
	if privateDir != "" {
		os.RemoveAll(privateDir)
	}
	os.Exit(code)
}

// Binary returns the path of the meridian binary under test, which it builds on the first call. The variable
// MERIDIAN_TEST_BINARY names one to test instead.
func Binary() (string, error) {
	return binaryOnce()
}

var binaryOnce = sync.OnceValues(func() (string, error) {
	if file := os.Getenv("MERIDIAN_TEST_BINARY"); file != "" {
		return namedMeridian(file)
	}
	return build()
})

// namedMeridian returns an absolute path to file that ends in "meridian", because the manual's commands find the
// binary through PATH.
func namedMeridian(file string) (string, error) {
	file, err := filepath.Abs(file)
	if err != nil || filepath.Base(file) == "meridian" {
		return file, err
	}

	if privateDir, err = os.MkdirTemp("", "meridian-"); err != nil {
		return "", err
	}
	link := filepath.Join(privateDir, "meridian")
	return link, errors.Join(os.Chmod(privateDir, 0o755), os.Symlink(file, link))
}

// build updates bin/test/meridian, which all test processes share, and returns a hard link to it.
//
// The go command compares build IDs, so it links only if the file is missing or stale. It replaces the file instead of
// rewriting it, so a later build of other sources cannot change the binary behind the link.
func build() (string, error) {
	if !mainRunning {
		return "", errors.New("this package's TestMain must call harness.Main")
	}
	dir := filepath.Join(Root, "bin", "test")
	if err := errors.Join(os.MkdirAll(dir, 0o755), dependOnSources()); err != nil {
		return "", err
	}
	lock, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		return "", err
	}
	defer lock.Close() // releases the lock
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("locking %s: %w", lock.Name(), err)
	}

	shared := filepath.Join(dir, "meridian")
	compile := Build
	if raced {
		shared += "-race"
		compile = buildRaced
	}

	if err := compile("./cmd/meridian", shared); err != nil {
		return "", err
	}
	if privateDir, err = os.MkdirTemp(dir, "run-"); err != nil {
		return "", err
	}
	file := filepath.Join(privateDir, "meridian")
	return file, os.Link(shared, file)
}

// Build compiles a program of this repository into file.
func Build(pkg, file string) error {
	if out, err := GoCommand("build", "-ldflags=-s -w", "-o", file, pkg).CombinedOutput(); err != nil {
		return fmt.Errorf("building %s: %w\n%s", pkg, err, out)
	}
	return nil
}

// GoCommand returns a go command that runs in the repository's root. It has the compiler flags of `make build`, so that
// the two share Go's build cache.
func GoCommand(verb string, args ...string) *exec.Cmd {
	flags := strings.Fields(string(mustRead("deploy/goflags")))
	cmd := exec.Command("go", slices.Concat([]string{verb}, flags, args)...)
	cmd.Dir = Root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	return cmd
}

// dependOnSources lists the repository's directories, so that go test does not reuse a cached result after a source
// file has changed. Its cache tracks what a test opens, but not what the test has another program build.
func dependOnSources() error {
	return filepath.WalkDir(Root, func(_ string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // removed during the walk
		}
		if err == nil && d.IsDir() && (d.Name() == ".git" || d.Name() == "bin" || d.Name() == "node_modules") {
			return fs.SkipDir
		}
		return err
	})
}

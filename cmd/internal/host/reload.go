package host

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
)

// ReloadErrorName is the file in the unit's state directory that ends the wait of its ExecReload, and holds the cause.
// A file works between any two versions: the new process can write it although the old one knows nothing of it.
const ReloadErrorName = "reload-error"

// stateDirectory returns the state directory of the unit that runs this process, or "" if there is none.
func stateDirectory() string {
	first, _, _ := strings.Cut(os.Getenv("STATE_DIRECTORY"), ":")
	return first
}

// FailReload makes a waiting systemctl reload fail with a cause. The first cause of a reload stays.
func FailReload(cause error) {
	if stateDirectory() == "" {
		return
	}

	file := filepath.Join(stateDirectory(), ReloadErrorName)
	if _, err := os.Lstat(file); err == nil {
		return
	}

	if atomicfile.WriteBytes(file, atomicfile.Options{}, []byte(cause.Error()+"\n")) != nil {
		_ = os.WriteFile(file, nil, 0o600) // a full disk may still take an empty file; the log has the cause
	}
}

// ClearReloadError forgets the cause of an earlier failure.
func ClearReloadError() {
	if dir := stateDirectory(); dir != "" {
		_ = os.Remove(filepath.Join(dir, ReloadErrorName)) // usually there is none
	}
}

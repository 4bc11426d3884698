package node

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"sync"
)

// buildID is a digest of the running executable, or "" if it cannot be read.
// A version string would not do: one version can be built with different libraries or Go releases.
var buildID = sync.OnceValue(func() string {
	f, err := os.Open("/proc/self/exe") // still the running program after an upgrade has replaced the file
	if err != nil {
		path, _ := os.Executable()
		if f, err = os.Open(path); err != nil {
			return ""
		}
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return ""
	}
	return fmt.Sprintf("%.8x", h.Sum(nil))
})

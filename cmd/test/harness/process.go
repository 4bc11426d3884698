package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
)

// Process is one node: its addresses, its files, and its process while it runs.
type Process struct {
	Name                          string
	NS                            *Namespace // nil means the test's own network
	DNSAddr, APIAddr, ClusterAddr string
	ConfigFile                    string
	WorkDir                       string // "" means the test's working directory
	Binary                        string // "" means the binary under test
	DataDir                       string
	Env                           []string // added to the test's environment
	DataLimit                     int64    // bytes of memory beyond which the node crashes; 0 means no limit
	Cmd                           *exec.Cmd
	Log                           *os.File
	Exited                        chan struct{}
}

// Kill is like crash, but does not count towards a crash loop, so that a test can kill a node as often as it needs.
func (p *Process) Kill() {
	p.Crash()
	if p.DataDir != "" {
		_ = os.Remove(filepath.Join(p.DataDir, crashloop.File)) // the file may not exist
	}
}

// Crash kills the node with SIGKILL, and waits for it to exit.
func (p *Process) Crash() {
	if p.Cmd != nil && p.Cmd.Process != nil {
		_ = p.Cmd.Process.Signal(syscall.SIGKILL)
		<-p.Exited
	}
}

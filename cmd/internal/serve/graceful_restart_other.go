//go:build !linux

package serve

import (
	"io"
	"os"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// Other systems have no graceful restart and no systemd: a node is stopped and started again.

// gracefulRestart returns no hooks, because only Linux supports graceful restarts.
func gracefulRestart() node.GracefulRestart { return node.GracefulRestart{} }

// inheritedFiles returns nothing, because sockets are inherited only on Linux.
func inheritedFiles() (sockets []*os.File, predecessor io.ReadWriteCloser) { return nil, nil }

// notifySystemdReady does nothing on this platform.
func notifySystemdReady([]*os.File) error { return nil }

// releaseStoredSockets does nothing on this platform.
func releaseStoredSockets() error { return nil }

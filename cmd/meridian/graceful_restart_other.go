//go:build !linux

package main

import (
	"io"
	"os"

	"github.com/meridian-gtm/meridian/cmd/meridian/node"
)

// Other systems have no graceful restart and no systemd: a node is stopped and started again.

func gracefulRestart() node.GracefulRestart { return node.GracefulRestart{} }

func inheritedFiles() (sockets []*os.File, predecessor io.ReadWriteCloser) { return nil, nil }

func notifySystemdReady([]*os.File) error { return nil }

func releaseStoredSockets() error { return nil }

//go:build !linux

package main

import (
	"io"
	"os"

	"github.com/meridian-gtm/meridian/cmd/meridian/node"
)

// Other systems have no graceful restart and no systemd: a node is stopped and started again.

func succession() node.Succession { return node.Succession{} }

func inherited() (sockets []*os.File, line io.ReadWriteCloser) { return nil, nil }

func tellSystemd([]*os.File) error { return nil }

func dropSockets() error { return nil }

package node

import (
	"time"

	"github.com/meridian-gtm/meridian/raftstore"
)

// machineClock returns the machine's boot ID and uptime, which continue from one process to the next.
func machineClock() (boot string, now time.Duration) { return raftstore.BootID(), raftstore.Uptime() }

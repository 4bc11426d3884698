package harness

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/probes/peertest"
)

// loopbacksUsed counts the addresses that LoopbackHost has returned.
var loopbacksUsed atomic.Int32

// LoopbackHost returns an address in 127.0.0.0/8 that this process has not used yet. Another test process may get the
// same address, but never the same port from [FreeAddr].
func LoopbackHost() string {
	n := int(loopbacksUsed.Add(1)) - 1
	return fmt.Sprintf("127.%d.%d.%d", 100+os.Getpid()%100, 1+n/200, 1+n%200)
}

// FreeAddr returns an address on host whose port stays reserved for the test, across all test processes and also while
// its server restarts.
func FreeAddr(t *testing.T, host string) string {
	t.Helper()
	return peertest.Addr(t, host)
}

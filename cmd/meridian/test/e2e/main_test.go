package e2e

import (
	"runtime"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

func TestMain(m *testing.M) {
	// The tests' servers run in this process. With only two threads, it starves among the nodes on a busy machine, and
	// healthy servers time out.
	runtime.GOMAXPROCS(max(8, runtime.GOMAXPROCS(0)))
	harness.Main(m)
}

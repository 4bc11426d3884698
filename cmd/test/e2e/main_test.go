package e2e

import (
	"runtime"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestMain(m *testing.M) {
	// The tests' servers run in this process. With only two threads, it starves among the nodes on a busy machine, and
	// healthy servers time out.
	runtime.GOMAXPROCS(max(8, runtime.GOMAXPROCS(0)))
	harness.Main(m)
}

// runTogether runs the subtests of one cluster at the same time. With t.Parallel they would queue behind all other tests,
// while the cluster's nodes use the CPU.
func runTogether(t *testing.T, tests map[string]func(*testing.T)) {
	var running sync.WaitGroup
	for name, test := range tests {
		running.Go(func() { t.Run(name, test) })
	}
	running.Wait()
}

// Package goleak looks for leaks at the same time as go.uber.org/goleak does.
package goleak

import (
	"fmt"
	"os"
	"testing"
)

// Leaked is set by a test that leaks.
var Leaked bool

func VerifyTestMain(m *testing.M) {
	if m.Run() == 0 && Leaked {
		fmt.Println("goleak: found unexpected goroutines")
		os.Exit(1)
	}
}

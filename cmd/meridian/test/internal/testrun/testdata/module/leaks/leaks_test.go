package leaks

import (
	"fmt"
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	m.Run()
	if os.Getenv("SAMPLE_LEAKS") != "" {
		fmt.Println("goleak: found unexpected goroutines")
		os.Exit(1)
	}
}

func TestPasses(*testing.T) {}

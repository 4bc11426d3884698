package leaks

import (
	"os"
	"testing"

	"example.com/sample/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestLeaks(*testing.T) { goleak.Leaked = true }

func TestBusyPort(t *testing.T) {
	if os.Mkdir("ran", 0o755) == nil {
		t.Fatal("bind: address already in use")
	}
}

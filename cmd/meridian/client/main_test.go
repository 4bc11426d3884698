package client

import (
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	defaultHeaderTimeout = 2 * time.Minute // a preview can take over ten seconds under the race detector
	m.Run()
}

package cli

import (
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	HeaderTimeout = 2 * time.Minute // a busy machine must not look like a hung node
	m.Run()
}

package client

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
)

func TestMain(m *testing.M) {
	cli.HeaderTimeout = 2 * time.Minute // a preview can take over ten seconds under the race detector
	m.Run()
}

package clients

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

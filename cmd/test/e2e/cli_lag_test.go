package e2e

import (
	"fmt"
	"net/http"
	"regexp"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// lagReport matches what a write prints about nodes that have not confirmed it in time, as happens on a busy machine.
var lagReport = regexp.MustCompile(`(?m)^NODE +PUBLISHED +ON DISK +STATE\n(.+  .+\n)+The change is committed\. .*\n`)

// checkPublished returns nil if every node serves the newest state that any of them has.
func checkPublished(c *harness.Cluster) error {
	var status struct {
		Members []struct {
			Node      string
			Applied   uint64
			Published struct{ Index uint64 }
		}
	}
	if err := c.CallAPI(0, http.MethodGet, "/cluster", "", nil, &status); err != nil {
		return err
	}

	var newest uint64
	for _, m := range status.Members {
		newest = max(newest, m.Applied)
	}

	for _, m := range status.Members {
		if m.Published.Index < newest {
			return fmt.Errorf("%s serves index %d, want %d", m.Node, m.Published.Index, newest)
		}
	}
	return nil
}

package island

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/freshness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

func TestOnlyCurrentNodeFollowsTheClusterAgain(t *testing.T) {
	was := snapshot.Local{Down: map[string]bool{"endpoint/web/a/http": true}}
	for behind, want := range map[time.Duration]string{0: "follows the cluster's verdicts again", time.Minute: "still behind"} {
		in := &inputs{state: policy.NewState(), lag: freshness.Lag{For: behind, Leaderless: behind}}

		if got := newLocalView(time.Second).events(in, was); len(got) != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("behind for %v: got the events %v, want one that says %q", behind, got, want)
		}
	}
}

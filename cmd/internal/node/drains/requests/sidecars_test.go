package requests

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

var sidecar = feed.Source{Target: address, Sidecar: true}

// watchSidecar lets the sidecar check in with a node every ten seconds, or with none if that is negative. It returns what
// the second node found wrong with it in each second.
func (c *cluster) watchSidecar(seconds, node int, jobs ...assess.Job) (lapses []assess.Code) {
	for second := range seconds {
		if node >= 0 && second%10 == 0 {
			c.nodes[node].CheckIn(address, jobs, nil)
		}

		time.Sleep(time.Second)
		c.nodes[1].Poll(c.Context())
		for _, r := range c.nodes[1].Logs().Reporters {
			if r.Sidecar {
				lapses = append(lapses, r.Lapse())
			}
		}
	}
	return lapses
}

func TestSidecarIsSilentOnlyOnceItHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.snap.State.Sources.Set(sidecar.ID(), sidecar)

		lapses := c.watchSidecar(20, 0)
		c.nodes[0] = c.start("m1")
		lapses = append(lapses, c.watchSidecar(10, -1)...) // it looks for another node
		lapses = append(lapses, c.watchSidecar(20, 1)...)
		c.nodes[1] = c.start("m2")
		lapses = append(lapses, c.watchSidecar(10, -1)...)
		lapses = append(lapses, c.watchSidecar(20, 0)...)
		if got := slices.Compact(lapses); !slices.Equal(got, []assess.Code{""}) {
			t.Errorf("restarts of its nodes gave %q, want nothing", got)
		}

		if got := c.watchSidecar(5, 1, assess.Job{Name: "logs", Problem: "no file"}); got[4] != assess.SidecarFailing {
			t.Errorf("a problem that it reported to another node than before gave %q", got)
		}
		if got := c.watchSidecar(40, -1); got[39] != assess.SidecarSilent {
			t.Errorf("its end gave %q", got)
		}
		if got := c.watchSidecar(1, 0); got[0] != "" {
			t.Errorf("its return gave %q", got)
		}
		if got := c.nodes[1].Logs().Missing; len(got) != 1 {
			t.Errorf("missing nodes = %q, want the one that does not answer", got)
		}
	})
}

func TestLogIsSilentOnlyOnceItHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		isSilent := func() bool { return len(c.nodes[1].Logs().Lapses()) > 0 }

		c.run(60, flow{octet: 91, networks: 1, count: 1})
		c.nodes[0] = c.start("m1")
		if c.run(10); isSilent() {
			t.Error("the log is silent soon after its node restarted")
		}
		if c.run(15); !isSilent() {
			t.Error("the log is not silent, although it has not reported since")
		}
	})
}

func TestRecordCommitsOnlyNews(t *testing.T) {
	c := newCluster(t)
	w := c.nodes[0]

	var commits []string
	w.Commit = func(_ context.Context, b change.Body) error {
		if put, ok := b.(change.PutLoad); ok {
			commits = append(commits, fmt.Sprint(len(put.Loads), " load of ", *put.Loads[0].Value))
		} else {
			commits = append(commits, b.(change.RememberLogs).Logs[0].ID())
		}
		return nil
	}

	c.snap.State.IDs.Set(endpoint, 1)
	w.CheckIn(address, nil, map[string]float64{endpoint: 1, policy.EndpointID("web", "deleted"): 5})
	w.CheckIn(address, nil, map[string]float64{endpoint: 2})
	w.Record(t.Context())

	c.snap.State.Sources.Set(sidecar.ID(), sidecar)
	w.CheckIn(address, []assess.Job{{Name: "close"}}, nil)
	w.Record(t.Context())

	if want := []string{sidecar.ID(), "1 load of 2"}; !slices.Equal(commits, want) {
		t.Errorf("commits = %q, want %q", commits, want)
	}
}

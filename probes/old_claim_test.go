package probes

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestPausedProberReportsNoPrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newTestProber(t, Config{})
		w.cfg.Kinds["redis"] = func(context.Context, Target) policy.Sample {
			return policy.Sample{OK: true, Standing: policy.ReplicationStatus{Role: monitor.RolePrimary}}
		}

		checks := makeChecks(1)
		checks[0].Monitor.TCP, checks[0].Monitor.Redis = nil, &monitor.RedisCheck{Role: monitor.RoleObserve}
		w.SetChecks(checks)

		stop := w.start()
		time.Sleep(time.Minute)
		stop()
		if o := w.Report().Opinions[0]; o.Standing.Role != monitor.RolePrimary {
			t.Fatalf("the opinion is %+v, want a primary", o)
		}

		time.Sleep(time.Minute)
		if o := w.Report().Opinions[0]; o.Status != policy.Unknown || o.Standing.Role != "" {
			t.Errorf("after a minute without a probe, the opinion is %+v, want none", o)
		}
	})
}

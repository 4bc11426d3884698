package alarms

import (
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

func TestRekeyAlarms(t *testing.T) {
	now := time.Now().UnixNano()
	for want, r := range map[string]policy.Rekey{
		"rekey-running": {Generation: 1, Step: policy.RekeyMembers, StartedAt: now},
		"rekey-stalled": {Generation: 1, Step: policy.RekeyMembers, StartedAt: now - int64(time.Hour)},
		"rekey-missed":  {Generation: 1, Step: policy.RekeyDone},
	} {
		s := policy.NewState()
		s.Members.Set("m1", policy.Member{ID: "m1", Node: "ns1"})
		s.Cluster.Rekey = &r

		var a policy.Alarms
		AddRekey(s, now, &a)
		if got := a.All(); len(got) != 1 || got[0].Code != want {
			t.Errorf("alarms = %v, want %s", got, want)
		}
	}
}

func TestRemovedCallerAlarm(t *testing.T) {
	for _, c := range []struct {
		removed, called time.Duration // ago
		want            int
	}{
		{time.Hour, time.Second, 1},
		{time.Hour, 10 * time.Minute, 0},
		{30 * time.Second, 29 * time.Second, 0},
	} {
		now := time.Now()
		s := policy.NewState()
		s.Removed.Set("m1", now.Add(-c.removed).UnixNano())

		var a policy.Alarms
		AddRemovedCallers(s, now.UnixNano(), []peer.RemovedCaller{{ID: "m1", At: now.Add(-c.called)}}, &a)
		if got := a.All(); len(got) != c.want {
			t.Errorf("removed %v ago, called %v ago: alarms = %v, want %d", c.removed, c.called, got, c.want)
		}
	}
}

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
		AddRekey(s, now, nil, &a)
		if got := a.Coded; len(got) != 1 || got[0].Code != want {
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
		if got := a.Coded; len(got) != c.want {
			t.Errorf("removed %v ago, called %v ago: alarms = %v, want %d", c.removed, c.called, got, c.want)
		}
	}
}

func TestNewMemberHasMissedNoRekey(t *testing.T) {
	for name, c := range map[string]struct {
		key    policy.MemberKey
		silent bool
		want   int
	}{
		"it has just joined":    {policy.MemberKey{Generation: 2}, false, 0},
		"it is off":             {policy.MemberKey{Generation: 2}, true, 1},
		"it has its former key": {policy.MemberKey{Generation: 1}, false, 1},
		"it has not switched":   {policy.MemberKey{Generation: 2, Uses: "old"}, false, 1},
	} {
		m := policy.Member{ID: "m1", Node: "e1"}
		s := policy.NewState()
		s.Members.Set(m.ID, m)
		s.Cluster.CA = []byte("new")
		s.Cluster.Rekey = &policy.Rekey{Generation: 2, Step: policy.RekeyDone}
		s.Cluster.MemberKeys = map[string]policy.MemberKey{m.ID: c.key}

		var a policy.Alarms
		AddRekey(s, 0, []policy.MemberStatus{{Member: m, Silent: c.silent}}, &a)
		if got := a.Coded; len(got) != c.want {
			t.Errorf("%s: alarms = %v, want %d", name, got, c.want)
		}
	}
}

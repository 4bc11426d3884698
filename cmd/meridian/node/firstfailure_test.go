package node

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/safety"
)

func TestFirstFailure(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	failing := func(since int64) []policy.Evidence { return []policy.Evidence{{At: at(120), FailingSince: at(since)}} }
	for name, c := range map[string]struct {
		vantages [][]policy.Evidence
		want     int64
	}{
		"older than the samples":     {[][]policy.Evidence{failing(41), failing(40), failing(42)}, 40},
		"one vantage failed earlier": {[][]policy.Evidence{failing(1), failing(41)}, 41},
		"nobody saw it begin":        {[][]policy.Evidence{{{At: at(99)}, {At: at(98)}}}, 0},
		"earlier release":            {[][]policy.Evidence{{{At: at(99)}, {At: at(98)}, {At: at(97), OK: true}}}, 98},
		"a later failure":            {[][]policy.Evidence{failing(110)}, 0},
	} {
		var vantages []policy.VantageEvidence
		for _, samples := range c.vantages {
			vantages = append(vantages, policy.VantageEvidence{Samples: samples})
		}
		if got := onset(vantages, time.Second, at(100).UnixNano()); got != at(c.want).UnixNano() {
			t.Errorf("%s: got %v, want second %d", name, time.Duration(got), c.want)
		}
	}
}

func TestLeaderlessPeriods(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	node := func(changes ...int64) reply[leaderPeriodsReply] {
		var log leaderLog
		for i, s := range changes {
			log.record(i%2 == 0, at(s))
		}
		return reply[leaderPeriodsReply]{value: log.ages(at(100)), receivedAt: at(100)}
	}
	got := leaderlessPeriods([]reply[leaderPeriodsReply]{node(1, 10, 30, 50, 71), node(2, 51, 70), node(80)})
	if want := []policy.Period{{To: at(1)}, {From: at(51), To: at(70)}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestRestartIsNoTimeOfPublication(t *testing.T) {
	started := time.Unix(1000, 0)
	e := departureEntry{cause: policy.LeftVerdict, by: "check/us/a@web", decided: started.Add(-time.Minute).UnixNano(), leftAt: started.Add(time.Second)}
	if !e.predatesProcess(started) {
		t.Error("the restart counts as the node's removal")
	}
	if e.lastAnswer = e.leftAt; e.predatesProcess(started) {
		t.Error("answers after the restart do not count")
	}
}

func TestOutagesComeFirst(t *testing.T) {
	var a policy.Amiss
	a.Warn("a warning")
	a.Alarm("an alarm")
	now := int64(time.Hour)
	prependOutages(&a, []safety.Outage{{Service: "db", Pool: "db", Since: now - int64(time.Second)}, {Service: "www"}}, now)
	if len(a.Critical) != 2 || len(a.Warnings) != 3 || !strings.HasPrefix(a.Warnings[0], "service www") || !slices.Equal(a.Warnings[:2], a.Critical) {
		t.Errorf("got %+v", a)
	}
}

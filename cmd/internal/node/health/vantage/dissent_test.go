package vantage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestLastingDissentIsNoted(t *testing.T) {
	s := policy.NewState()
	s.Verdicts.Set("web/a@m", policy.Verdict{Status: policy.Up})
	checks := []policy.Check{{ID: "web/a@m", Endpoint: "endpoint/web/a"}}
	opinions := map[rune]policy.Opinion{
		'U': {Status: policy.Up},
		'T': {Status: policy.Down, Cause: monitor.CauseTimeout, Detail: health.TimeoutConnected},
		'F': {Status: policy.Down, Cause: monitor.CauseTimeout},
	}

	var v Vantage
	now := time.Now()
	for _, step := range []struct {
		votes   string
		seconds int
		want    string
	}{
		{"UUT", 30, ""},
		{"UUT", 1, "ns3 keeps finding web/a@m down while others disagree, so that check has no vote to spare: its probes connect and then time out"},
		{"U-F", 1, "no vote to spare: its probes get no reply, so a firewall"},
		{"UUFUU", 1, "so there is one vote less to spare"},
		{"UUU", 1, ""},
		{"UUT", 20, ""},
		{"TTT", 60, ""},
		{"UFF", 31, "ns1 keeps finding web/a@m up"},
	} {
		var rule health.Rule
		var reports []health.VantageReport
		for i, vote := range step.votes {
			name := fmt.Sprint("ns", i+1)
			rule.Assigned = append(rule.Assigned, health.Vantage{ID: name, Label: name, Node: true})
			reports = append(reports, health.VantageReport{Vantage: name, Opinions: []policy.Opinion{opinions[vote]}})
		}

		for range step.seconds {
			now = now.Add(time.Second)
			v.dissent.update(checks, health.Dissents(s, checks, reports, rule), now)
		}

		got := strings.Join(v.DissentNotes(), "\n")
		if !strings.Contains(got, step.want) || (step.want == "" && got != "") {
			t.Errorf("after %d s of %s, the notes are %q, want %q", step.seconds, step.votes, got, step.want)
		}
	}
}

func TestTrialWithoutSpareVote(t *testing.T) {
	samples := map[rune]trialReply{'U': {"c": {OK: true}}, 'D': {"c": {Error: "timeout"}}, 'R': {"c": {Refused: true}}}

	for votes, want := range map[string]bool{"U": false, "UUU": false, "UUD": true, "UUR": true, "UU-": true, "UD": true, "UDD": false, "UUUUD": false} {
		var replies []rpc.Reply[trialReply]
		for _, vote := range votes {
			replies = append(replies, rpc.Reply[trialReply]{Value: samples[vote]})
		}

		if got := judgeTrial(&policy.Check{ID: "c"}, replies, 0).NoSpareVote; got != want {
			t.Errorf("%s: NoSpareVote is %v, want %v", votes, got, want)
		}
	}
}

func TestTrialProvesOnlyWhatAbsentVantagesCannotOutvote(t *testing.T) {
	samples := map[rune]trialReply{
		'U': {"c": {OK: true}}, 'D': {"c": {Error: "connection refused"}},
		'F': {"c": {Refused: true, Error: "add it to probing.allow"}}, 'B': {"c": {Refused: true, Error: "too many probes"}},
	}

	// A is an agent, and - a silent node.
	for votes, want := range map[string]string{
		"DDD": "failed", "DD-": "failed", "DFF": "failed", "DDDAA": "failed", "D--": "failed partial", "DBB": "failed partial", "DAA": "failed partial",
		"FFF": "unknown forbidden", "FF-": "unknown", "FFB": "unknown", "FFFA": "unknown", "UFF": "passed",
	} {
		var replies []rpc.Reply[trialReply]
		for _, vote := range strings.TrimRight(votes, "A") {
			replies = append(replies, rpc.Reply[trialReply]{Value: samples[vote]})
		}

		r := judgeTrial(&policy.Check{ID: "c"}, replies, strings.Count(votes, "A"))
		got := r.Result
		if r.Partial {
			got += " partial"
		}
		if r.Forbidden {
			got += " forbidden"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", votes, got, want)
		}
	}
}

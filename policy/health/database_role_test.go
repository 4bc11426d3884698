package health

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// parseRoleBallots returns one ballot per character: p primary, r replica, l lagging replica, - up without a role, x
// silent.
func parseRoleBallots(text string) (list []policy.Ballot) {
	for _, c := range text {
		b := policy.Ballot{Status: policy.Up}
		switch c {
		case 'p':
			b.Standing = policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 2, Cluster: 1, Decided: true}
		case 'r', 'l':
			b.Standing = policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: c == 'l'}
		case 'x':
			b.Absent, b.Status = Silent, policy.Unknown
		}
		list = append(list, b)
	}

	return list
}

func TestAgreedRole(t *testing.T) {
	var is *policy.ReplicationStatus
	for i, c := range strings.Fields("---: rr-:replica rp-:replica ---:replica rlx:replica lll:replica~ xxr:replica~ pp-:primary+ pxx:primary+ p--: ppp:primary+ ---:") {
		votes, want, _ := strings.Cut(c, ":")
		is = agreedRole(is, policy.Up, parseRoleBallots(votes))
		got := is.Role
		if is.Decided {
			got += "+"
		}
		if is.Lagging {
			got += "~"
		}
		if got != want {
			t.Errorf("%d: %s gives %q, want %q", i, votes, got, want)
		}
	}

	is = agreedRole(&policy.ReplicationStatus{Role: monitor.RoleReplica}, policy.Down, parseRoleBallots("---"))
	if is.Role != "" {
		t.Error("who is down is a replica still")
	}
}

// A role changes with one sample, but a replica's lagging flag follows rise and fall.
func TestTrackOfRoles(t *testing.T) {
	m := monitor.Monitor{Fall: 3, Rise: 2}
	var track Track
	for i, c := range strings.Fields("r:r l:r l:r l:l r:l r:r l:r r:r p:p l:l x:- r:r") {
		says, want, _ := strings.Cut(c, ":")
		s := policy.Sample{OK: says != "x"}
		switch says {
		case "p":
			s.Standing.Role = monitor.RolePrimary
		case "r", "l":
			s.Standing = policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: says == "l"}
		}

		track = track.Next(s, m)
		got := map[string]string{"": "-", monitor.RolePrimary: "p", monitor.RoleReplica: "r"}[track.replication.Role]
		if track.replication.Lagging {
			got = "l"
		}
		if got != want {
			t.Errorf("%d: %s gives %s, want %s", i, says, got, want)
		}
	}
}

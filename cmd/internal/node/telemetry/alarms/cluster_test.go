package alarms

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

func TestClockCertificateAndVersionAlarms(t *testing.T) {
	end := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	member := func(node, version string) policy.MemberStatus {
		return policy.MemberStatus{
			Node: node, Feature: 6, Reachable: true, Applied: 42, Version: version, Certificate: &policy.NodeCertificate{Expires: end},
			Clock: &policy.ClockDifference{Difference: units.Duration(1200 * time.Microsecond), Uncertainty: units.Duration(400 * time.Microsecond)},
		}
	}

	now := end.Add(-20 * 24 * time.Hour)
	bare := policy.MemberStatus{Node: "ns9", Feature: 6, Reachable: true}
	of := func(authority *policy.NodeCertificate, members ...policy.MemberStatus) policy.Alarms {
		return ForCluster(policy.ClusterStatus{Node: "ns1", Leader: "ns1", Members: members, Authority: authority}, "", now)
	}
	if got := of(nil, member("ns1", "v1"), member("ns2", "v1"), bare).Warnings; got != nil {
		t.Errorf("unexpected alarms: %q", got)
	}

	off, ending := member("ns2", "v1"), member("ns3", "v2")
	off.Clock = &policy.ClockDifference{Difference: units.Duration(-3210 * time.Millisecond), Uncertainty: units.Duration(40 * time.Millisecond), Off: true}
	ending.Certificate.Soon, ending.Feature = true, 7
	got := of(&policy.NodeCertificate{Expires: end, Soon: true}, member("ns1", "v1"), off, ending)

	want := []string{
		"the clock of ns2 is 3.21s behind that of ns1 (±40ms): check NTP on both. Events may appear out of order, and a node that is off by over an hour cannot renew certificates",
		"the certificate of ns3 expires on 2026-01-02 and was not renewed automatically four months ahead; check its log for the error",
		"the cluster's certificate authority expires on 2026-01-02; all cluster certificates expire with it; replace it with meridian cluster rekey",
		"versions are mixed: v1 on ns1, ns2; v2 on ns3; new features become available once every node is upgraded",
	}
	if !slices.Equal(got.Warnings, want) || got.Critical != nil {
		t.Errorf("alarms = %q, want nothing critical, and the warnings %q", got, want)
	}

	now = end.Add(time.Hour)
	if got := of(nil, ending).Critical; len(got) != 1 || !strings.Contains(got[0], "ns3 expired on 2026-01-02") {
		t.Errorf("a certificate that has run out: %q", got)
	}

	ending.Version, ending.Certificate.Soon = "v1", false
	if got := of(nil, member("ns1", "v1"), ending).Warnings; !slices.Equal(got, []string{"nodes support different sets of Meridian features (feature levels 6 7, where higher is newer); new features become available once every node is upgraded"}) {
		t.Errorf("warnings = %q, want only the one about feature levels 6 and 7", got)
	}
}

// Alarms name the missing members and the failure tolerance, and merge identical problems of members.
func TestMissingMemberAlarms(t *testing.T) {
	world := func(letters string) (list []policy.MemberStatus) { // v: voter, g: unreachable voter, a: agent, s: silent agent, x: absent agent
		for i, l := range letters {
			m := policy.MemberStatus{Node: string(l) + string(rune('1'+i)), Voter: l == 'v' || l == 'g', Agent: l != 'v' && l != 'g', Absent: l == 'x', Reachable: l == 'v' || l == 'a'}
			if l == 's' || l == 'x' {
				m.LastHeard = units.Duration(time.Minute)
			}
			list = append(list, m)
		}
		return list
	}
	for _, c := range []struct {
		members            string
		leader             string
		spare              policy.FailureTolerance
		critical, warnings []string
	}{
		{"vvvaaa", "v1", policy.FailureTolerance{Voters: 1, Vantages: 2}, nil, nil},
		{"v", "v1", policy.FailureTolerance{}, nil, nil}, // one node, with no member missing
		{"vvg", "v1", policy.FailureTolerance{}, nil, []string{"node g3 cannot be reached from v1", "if one more probing node is lost, the cluster cannot vote on health", "if one more voter is lost, changes are blocked"}},
		{"vvvvg", "v1", policy.FailureTolerance{Voters: 1, Vantages: 1}, nil, []string{"node g5 cannot be reached from v1"}},
		{"vgg", "", policy.FailureTolerance{Voters: -1, Vantages: -1},
			[]string{"the cluster has no leader: DNS is still served, but changes are blocked and the cluster cannot mark servers up or down; 1 of 3 voting nodes can be reached from v1, and 2 are needed"},
			[]string{"node g2 cannot be reached from v1", "node g3 cannot be reached from v1"}},
		{"vvvsss", "v1", policy.FailureTolerance{Voters: 1, Vantages: -1}, []string{"too few nodes and agents vote on health, so servers cannot be marked up or down and failover cannot happen: the cluster cannot vote on health until 1 more probing node can be reached"},
			[]string{"agents s4, s5, s6 are silent (sending no probe results); if that lasts for a minute, other nodes and agents will take over the probing"}},
		{"vvvx", "v1", policy.FailureTolerance{Voters: 1, Vantages: 1}, nil,
			[]string{"agent x4 is absent (no probe results for over a minute): other nodes and agents have taken over the probing. Two regions must now agree before a server is marked down. If an agent is gone for good, run meridian cluster remove x4"}},
	} {
		got := ForCluster(policy.ClusterStatus{Node: "v1", Leader: c.leader, Members: world(c.members), Spare: &c.spare}, "", time.Now())
		if !slices.Equal(got.Critical, c.critical) || !slices.Equal(got.Warnings, slices.Concat(c.critical, c.warnings)) {
			t.Errorf("%s: ForCluster() = %q, want the critical alarms %q, and then the warnings %q",
				c.members, got, c.critical, c.warnings)
		}
	}

	stranded := ForCluster(policy.ClusterStatus{Node: "v1", Members: world("vvv")}, "v2", time.Now()).Critical
	if want := "v1 has no leader, although other nodes follow v2:"; len(stranded) != 1 || !strings.HasPrefix(stranded[0], want) {
		t.Errorf("ForCluster() = %q, want one alarm that begins with %q", stranded, want)
	}

	list := world("vvv")
	list[0].RaiseWarning("other", "the disk is slow")
	list[2].RaiseCritical("other", "the journal is gone")
	list[2].RaiseWarning("other", "the disk is slow")
	got := ForCluster(policy.ClusterStatus{Node: "v1", Leader: "v1", Members: list}, "", time.Now())
	if !slices.Equal(got.Warnings, []string{"v3: the journal is gone", "v1, v3: the disk is slow"}) || !slices.Equal(got.Critical, got.Warnings[:1]) {
		t.Errorf("ForCluster() = %q, want v3's journal as critical, and then one warning for the disks of v1 and v3",
			got)
	}
}

func TestOnlyWitnessesAreLeft(t *testing.T) {
	for _, reachable := range []bool{true, false} {
		c := policy.ClusterStatus{Node: "w", Leader: "w", Members: []policy.MemberStatus{
			{Node: "w", Witness: true, Reachable: true},
			{Node: "ns1", Reachable: reachable},
		}}

		got := ForPresentMembers(c, time.Now()).Critical
		if raised := strings.Contains(strings.Join(got, " "), "only witnesses"); raised == reachable {
			t.Errorf("the nameserver is reachable: %v; got the alarms %q", reachable, got)
		}
	}
}

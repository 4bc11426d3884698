package setup

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy"
)

// dryJoin runs meridian join --dry-run in the current directory, with a token that passes on the backup section.
func dryJoin(t *testing.T, flags string) (string, int) {
	t.Helper()
	t.Setenv("MERIDIAN_CONFIG", "contexts.yaml")
	token := sampleToken(time.Hour)
	token.Backups = true

	var out strings.Builder
	args := strings.Fields("join --dry-run -c node.yaml " + flags)
	code := cli.Run(t.Context(), cli.Command("", "", JoinCommand()), args, strings.NewReader(token.encode()), &out, &out)
	return out.String(), code
}

func TestEdgeTakesNoBackups(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, edge := range []bool{false, true} {
		out, code := dryJoin(t, fmt.Sprint("--region eu --name ns1 --address 127.0.0.1 --data-dir data --edge=", edge))
		if code != 0 || strings.Contains(out, "\nedge: true\n") != edge || strings.Contains(out, "\nbackup:\n") == edge {
			t.Errorf("--edge=%t exited with %d:\n%s", edge, code, out)
		}
	}
}

func TestJoinDoesNotConvert(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("tls", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("tls/cluster-id", []byte("c1"), 0o600); err != nil {
		t.Fatal(err)
	}

	const voter = "node: ns1\nregion: eu\ndataDir: .\ncluster:\n  listen: 127.0.0.1:3\n  join: [127.0.0.1:1]\n"
	const edge = voter + "edge: true\n"
	for _, tt := range []struct{ config, flags, want string }{
		{withHeader(voter), "--edge", "away, and run meridian join --edge under the same name"},
		{withHeader(edge), "--edge=false", "run meridian join --edge=false under"},
		{voter, "--edge", "run meridian join with edge: true in"},
		{withHeader(edge), "--edge", "\nedge: true\n"},
		{withHeader(edge), "", "\nedge: true\n"},
	} {
		if err := os.WriteFile("node.yaml", []byte(tt.config), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, _ := dryJoin(t, tt.flags); !strings.Contains(out, tt.want) {
			t.Errorf("join %s: want %q, got:\n%s", tt.flags, tt.want, out)
		}
	}
}

func TestEighthVoterGetsAdvice(t *testing.T) {
	members := []policy.Member{{Node: "agent", Agent: true}, {Node: "edge", Edge: true}}
	for i := 1; i <= 7; i++ {
		members = append(members, policy.Member{Node: fmt.Sprint("ns", i)})
	}

	for _, tt := range []struct {
		cfg    node.Config
		advice bool
		size   string
	}{
		{node.Config{Node: "ns8"}, true, "8 voters, and 3 may fail. It also has 1 edge."},
		{node.Config{Node: "ns7"}, false, "7 voters, and 3 may fail. It also has 1 edge."},
		{node.Config{Node: "ns8", Edge: true}, false, "7 voters, and 3 may fail. It also has 2 edges."},
	} {
		var out strings.Builder
		m := &machine{cmd: &cobra.Command{}, cfg: &tt.cfg}
		m.cmd.SetOut(&out)
		m.cmd.SetErr(&out)

		size := m.sizeAfterJoin(members)
		m.adviseEdge(size)
		if strings.Contains(out.String(), "run meridian join --edge") != tt.advice || size.describe(3) != tt.size {
			t.Errorf("%s, edge %t: the cluster has %s\n%s", tt.cfg.Node, tt.cfg.Edge, size.describe(3), &out)
		}
	}
}

func TestEdgeIsReadyWithoutAVote(t *testing.T) {
	status := policy.ClusterStatus{ID: "e", Leader: "ns1", Members: []policy.MemberStatus{
		{ID: "v", Voter: true, Reachable: true},
		{ID: "e", Edge: true, Reachable: true},
	}}
	if err := checkVoting(status); err != nil || spareVoters(status) != 0 {
		t.Errorf("got %v and %d spare voters, want no error and none", err, spareVoters(status))
	}

	status.Members[1].Edge = false
	if checkVoting(status) == nil {
		t.Error("a node that will vote is ready before it does")
	}
}

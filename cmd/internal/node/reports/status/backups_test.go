package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

func TestPassphraseNotes(t *testing.T) {
	for _, c := range []struct {
		nodes string // each as KIND/ID
		want  []string
	}{
		{"cluster cluster unknown", nil},
		{"none none", []string{"of ns1, ns2 have no"}},
		{"own/a own/a", []string{"of ns1, ns2 is"}},
		{"own/a own/b", []string{"of ns1 is", "of ns2 is"}},
		{"cluster own/a none", []string{"of ns2 is", "of ns3 have no"}},
	} {
		replies := []rpc.Reply[rpc.StatusReply]{{}} // one is unreachable
		for i, node := range strings.Fields(c.nodes) {
			kind, id, _ := strings.Cut(node, "/")
			value := rpc.StatusReply{PassphraseID: id,
				Backups: &policy.BackupStatus{Passphrase: kind}}
			replies = append(replies, rpc.Reply[rpc.StatusReply]{Node: fmt.Sprint("ns", i+1), Value: value})
		}

		if got := passphraseNotes(policy.NewState(), replies); !slices.EqualFunc(got, c.want, strings.Contains) {
			t.Errorf("%s: got %q, want notes with %q", c.nodes, got, c.want)
		}
	}
}

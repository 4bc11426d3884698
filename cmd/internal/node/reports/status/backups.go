package status

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// passphraseNotes names the nodes whose backups the cluster's passphrase does not open.
func passphraseNotes(s *policy.State, replies []rpc.Reply[rpc.StatusReply]) (notes []string) {
	if s.Cluster.Rekey.Running() { // the IDs depend on the cluster key
		return nil
	}

	own := map[string][]string{} // nodes by the ID of their passphrase
	var without []string

	for _, r := range replies {
		switch b := r.Value.Backups; {
		case b == nil || r.Agent:
		case b.Passphrase == policy.PassphraseOwn:
			own[r.Value.PassphraseID] = append(own[r.Value.PassphraseID], r.Node)
		case b.Passphrase == policy.PassphraseNone:
			without = append(without, r.Node)
		}
	}

	list := func(nodes []string) string { return strings.Join(slices.Sorted(slices.Values(nodes)), ", ") }
	for _, nodes := range own {
		notes = append(notes, fmt.Sprintf("the backup passphrase of %s is hand-written, and differs from the cluster's; keep a copy of it too, or see meridian cluster change-passphrase --help", list(nodes)))
	}
	if len(without) > 0 {
		notes = append(notes, fmt.Sprintf("the backups of %s have no passphrase, so only this cluster can decrypt them; upgrade those nodes", list(without)))
	}

	slices.Sort(notes)
	return notes
}

package clustercmd

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/web/api"
)

// passphraseOf090 says where the passphrase of a cluster is that cannot show it.
const passphraseOf090 = "After meridian init, the cluster's is in /var/lib/meridian/backup.passphrase on each node"

// checkPortable refuses a backup that only its own cluster can decrypt, which 0.9.0 writes if it is given no passphrase.
func checkPortable(h backup.Header) error {
	if h.Lock != nil {
		return nil
	}
	return fmt.Errorf("node %s runs %s, whose backups cannot be restored after the loss of all nodes unless you give a passphrase; "+
		"add --passphrase-file FILE or --passphrase.\n%s", h.Node, h.Version, passphraseOf090)
}

// explainNoShow adds the next step to the error of a node that has no route to show the passphrase.
func explainNoShow(err error) error {
	if refusal, ok := errors.AsType[*cmdutil.APIError](err); ok && refusal.Status == http.StatusMethodNotAllowed {
		return errors.New("this node's version cannot show the passphrase; upgrade it.\n" + passphraseOf090)
	}
	return err
}

// acceptAny accepts every backup. It is for one that only undoes a change in the same cluster.
func acceptAny(backup.Header) error { return nil }

// preview previews a restore, and makes up for what a node of 0.9.0 lacks. It rejects withoutKeys, only warns of lost
// keys, and does not try a passphrase with a byte-order mark.
func (r *restoreJob) preview(cmd *cobra.Command, conn *cmdutil.Connection) (plan api.ConfigResult, response *cmdutil.Response, err error) {
	send := func() { plan, response, err = r.send(cmd, conn, &api.RestoreParams{DryRun: true}) }

	send()
	if err != nil && strings.Contains(err.Error(), `unknown parameter "withoutKeys"`) {
		r.oldNode = true
		send()
	}
	if isWrongPassphrase(err) {
		r.passphraseText = backup.ByteOrderMark + r.passphraseText
		send()
	}

	for _, text := range plan.Warnings {
		if !r.withoutKeys && (strings.Contains(text, "cannot be decrypted") || strings.Contains(text, "cannot decrypt the password")) {
			return plan, response, errors.New("the restore would lose keys, so nothing was changed; to restore without them, pass --without-keys:\n" + text)
		}
	}
	return plan, response, err
}

package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
	"github.com/meridian-gtm/meridian/web/api"
)

// diskCopy is a copy of the lost node's data directory.
type diskCopy struct {
	dir       string
	authority peer.Authority
}

// copyDisk copies the lost node's data, and checks that its keys work so far, but only in its own name.
func (l *rekeyLab) copyDisk() *diskCopy {
	d := &diskCopy{dir: filepath.Join(l.Dir, "copy")}
	harness.Eventually(l.T, time.Minute, "the node has a passphrase", func() error {
		_, err := os.Stat(filepath.Join(l.lost.DataDir, "backup.passphrase"))
		return err
	})

	l.Must(l.lost.Cmd.Process.Signal(syscall.SIGSTOP))
	l.Must(exec.Command("cp", "-a", l.lost.DataDir, d.dir).Run())
	l.Must(l.lost.Cmd.Process.Signal(syscall.SIGCONT))

	_, state, err := journal.Open(filepath.Join(d.dir, "journal"), slog.New(slog.DiscardHandler))
	l.Must(err)
	key, err := l.unseal(d.dir, policy.AuthoritySealName, state.Cluster.CAKey)
	l.Must(err)
	d.authority = peer.Authority{ClusterID: state.Cluster.ID, Certificate: state.Cluster.CA, Key: key}

	l.Must(l.callAs(l.identityIn(d.dir), l.Nodes[0]))

	// The copy's CA is still in force, so only the member's recorded key can expose this certificate.
	forged := d.issue(l, l.identityIn(l.Nodes[1].DataDir).NodeID)
	if err := l.callAs(forged, l.Nodes[0]); !peer.IsUntrusted(err) {
		l.T.Errorf("calling with the CA's certificate for another member: %v, want a refusal of the key", err)
	}
	return d
}

// assertShutOut fails the test if anything from the copy still works. Each check is repeated with a living node's files,
// with which it must succeed.
func (d *diskCopy) assertShutOut(l *rekeyLab, result rekeyOutput) {
	refused := func(what string, err error) {
		l.T.Helper()
		if err == nil {
			l.T.Errorf("%s still works", what)
		}
	}

	for i, p := range l.Nodes {
		living := l.identityIn(l.Nodes[(i+1)%3].DataDir)
		l.Must(l.callAs(living, p))
		refused("the copy's certificate", l.callAs(l.identityIn(d.dir), p))
		refused("the old CA's certificate for a living member", l.callAs(d.issue(l, living.NodeID), p))

		l.must("token", "list", "--addr", p.APIAddr, "--token", result.Token)
		files, _ := filepath.Glob(filepath.Join(d.dir, "*.token"))
		for _, file := range append(files, filepath.Join(d.dir, "admin.token")) {
			refused(file, l.command("cluster", "status", "--addr", p.APIAddr, "--token", strings.TrimSpace(string(l.read(file)))).Run())
		}

		for _, token := range []string{harness.AdminToken, l.admin, l.join} { // the copy has the verifier of each
			if err := l.joinAgent(p, token); apierr.KindOf(err) != apierr.Invalid {
				l.T.Errorf("joining with an old token: %v, want a refusal of the token", err)
			}
		}
	}

	harness.Eventually(l.T, time.Minute, "the new token admits an agent", func() error { return l.joinAgent(l.Nodes[0], result.Token) })
	l.awaitStatus("the agent is listed", func(members []api.RekeyMember) bool {
		return slices.ContainsFunc(members, func(m api.RekeyMember) bool { return m.Node == "joiner" })
	})
	l.remove("joiner")

	backups := []string{filepath.Join(l.Dir, "plain.backup")}
	l.must("backup", backups[0])
	for _, m := range append(l.awaitStatus("the nodes take backups", backedUp), result.Members...) {
		if m.Backup != "" && !slices.Contains(backups, m.Backup) {
			backups = append(backups, m.Backup)
		}
	}
	for _, file := range backups {
		l.Must(l.openBackup(l.Nodes[0].DataDir, file))
		refused("the copy's key to "+file, l.openBackup(d.dir, file))
	}

	d.assertStartsInVain(l)
}

// awaitStatus waits until the members in the rekey's status meet a condition, and returns them.
func (l *rekeyLab) awaitStatus(what string, ok func([]api.RekeyMember) bool) (members []api.RekeyMember) {
	l.T.Helper()
	harness.Eventually(l.T, time.Minute, what, func() error {
		var s api.RekeyStatus
		if err := l.CallAPI(0, http.MethodGet, "/cluster/rekey", "", nil, &s); err != nil || !ok(s.Members) {
			return fmt.Errorf("members %+v, error %v", s.Members, err)
		}

		members = s.Members
		return nil
	})
	return members
}

// backedUp reports whether every node has a backup from after the rekey.
func backedUp(members []api.RekeyMember) bool {
	return !slices.ContainsFunc(members, func(m api.RekeyMember) bool { return m.Role != "agent" && m.Backup == "" })
}

// assertStartsInVain starts a node from the copy, which must get neither the new state nor the new key.
func (d *diskCopy) assertStartsInVain(l *rekeyLab) {
	l.lost.Kill()
	l.Must(errors.Join(os.RemoveAll(l.lost.DataDir), os.Rename(d.dir, l.lost.DataDir)))
	l.all.Start(0)
	harness.Eventually(l.T, time.Minute, "the copy is told of its removal", func() error {
		_, err := os.Stat(filepath.Join(l.lost.DataDir, "removed-id"))
		return err
	})
	l.lost.Kill()

	_, state, err := journal.Open(filepath.Join(l.lost.DataDir, "journal"), slog.New(slog.DiscardHandler))
	l.Must(err)
	if state.Cluster.Rekey != nil || bytes.Equal(l.read(l.lost.DataDir, "cluster.key"), l.read(l.Nodes[0].DataDir, "cluster.key")) {
		l.T.Error("the copy has received the new state or key")
	}
}

// issue returns an identity for a member's ID from the copy's authority.
func (d *diskCopy) issue(l *rekeyLab, id string) *peer.Identity {
	key, request := l.newRequest(id)
	cert, err := d.authority.Issue(request, id)
	l.Must(err)

	identity, err := peer.NewIdentity(id, d.authority.ClusterID, d.authority.Certificate, cert, key)
	l.Must(err)
	return identity
}

func (l *rekeyLab) newRequest(id string) (key, request []byte) {
	key, err := peer.NewKey()
	l.Must(err)
	request, err = peer.NewRequest(key, id)
	l.Must(err)
	return key, request
}

func (l *rekeyLab) identityIn(dir string) *peer.Identity {
	read := func(name string) []byte { return l.read(dir, "tls", name) }
	identity, err := peer.NewIdentity("", string(read("cluster-id")), read("ca.crt"), read("node.crt"), read("node.key"))
	l.Must(err)
	return identity
}

// callAs asks a node for its status on the cluster port. The caller trusts the node, so only the node can refuse.
// The call is repeated until the node accepts or refuses it, so a timeout counts as neither.
func (l *rekeyLab) callAs(identity *peer.Identity, node *harness.Process) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	l.Must(err)

	identity.CA = l.identityIn(node.DataDir).CA
	port, err := peer.New(peer.Config{Listener: listener, Identity: identity, Logger: slog.New(slog.DiscardHandler)})
	l.Must(err)
	l.background.Go(func() { _ = port.Run(l.T.Context()) })

	harness.Eventually(l.T, time.Minute, "the node accepts or refuses a call", func() error {
		_, err = port.Send(l.T.Context(), node.ClusterAddr, peer.StatusName, []byte("{}"))
		if _, unanswered := errors.AsType[*peer.CallError](err); unanswered && !peer.IsUntrusted(err) {
			return err
		}
		return nil
	})
	return err
}

func (l *rekeyLab) joinAgent(node *harness.Process, token string) error {
	const id = "0123456789abcdef"
	_, request := l.newRequest(id)
	_, err := peer.Join(l.T.Context(), node.ClusterAddr, token, peer.JoinRequest{
		NodeID: id, NodeLabel: "joiner", Region: "joiner", ClusterAddr: harness.FreeAddr(l.T, "127.0.0.1"), CSR: request, Feature: feature.Latest, Agent: true,
	})
	return err
}

// unseal decrypts a value with the cluster key in a data directory.
func (l *rekeyLab) unseal(dir, name string, sealed []byte) ([]byte, error) {
	aead, err := chacha20poly1305.NewX(l.read(dir, "cluster.key"))
	l.Must(err)
	return aead.Open(nil, sealed[:aead.NonceSize()], sealed[aead.NonceSize():], []byte(name))
}

// openBackup decrypts the probes' secret in a backup, with the passphrase or key in a data directory.
func (l *rekeyLab) openBackup(dir, file string) error {
	reader, err := backup.NewReader(bytes.NewReader(l.read(file)))
	l.Must(err)
	defer reader.Close()

	state, err := change.ReadState(reader)
	l.Must(err)
	secret, _ := state.Secrets.Get("probe")
	if reader.Header.Lock == nil {
		_, err = l.unseal(dir, secret.Name, secret.Sealed)
		return err
	}

	key, err := reader.Header.Lock.DeriveKey(strings.TrimSpace(string(l.read(dir, "backup.passphrase"))))
	l.Must(err)
	_, err = key.Open(secret.Name, secret.Sealed)
	return err
}

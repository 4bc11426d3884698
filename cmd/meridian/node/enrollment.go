package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/datadir"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/membership"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Enrollment prepares the data of a new node before its first start, which then needs neither bootstrap nor a token.
type Enrollment = membership.Enrollment

// ErrNotCalled means that an [Enrollment] was admitted, but that the cluster could not connect to it.
var ErrNotCalled = membership.ErrNotCalled

// PassphraseFile is the file in the data directory that an [Enrollment] generates if backup.passphraseFile names it.
const PassphraseFile = datadir.PassphraseFile

// WritePassphrase generates [PassphraseFile] in the data directory of an existing node.
func WritePassphrase(dataDir string) error { return datadir.New(dataDir).WritePassphrase() }

// NewEnrollment locks a data directory, which must hold no cluster's data, until the Enrollment is closed.
func NewEnrollment(cfg Config) (*Enrollment, error) { return membership.NewEnrollment(cfg) }

// ClusterID returns the ID of the cluster to which a data directory belongs, or "" if there is none.
func ClusterID(dataDir string) (string, error) { return membership.ClusterID(dataDir) }

// AdminToken returns the cluster's first token, or "" if the data directory does not have it. It follows no link
// out of the directory, because the caller may be root.
func AdminToken(dataDir string) (string, error) {
	root, err := os.OpenRoot(dataDir)
	if err != nil {
		return "", err
	}
	defer root.Close()

	token, err := root.ReadFile(datadir.TokenFile)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(token)), err
}

// callLocalStatus is the call on the cluster port behind [LocalStatus].
const callLocalStatus = "local-status"

// LocalStatus returns the cluster's status from the node that runs on this machine, or the reason that it is not ready.
// It authenticates with the node's own certificate, because the node may have no Unix socket. The
// error is an [apierr.Conflict] if the node runs with other basic settings than cfg.
func LocalStatus(ctx context.Context, cfg Config) (status policy.ClusterStatus, err error) {
	identity, err := datadir.New(cfg.DataDir).LoadIdentity("")
	if err != nil {
		return status, err
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0") // every port needs one
	if err != nil {
		return status, err
	}

	port, stop, err := membership.StartPort(peer.Config{Listener: listener, Identity: identity, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return status, err
	}
	defer stop()

	err = rpc.CallJSON(ctx, port, cfg.Cluster.Listen, callLocalStatus, basicSettings(cfg), &status)
	return status, err
}

// handleLocalStatus serves [LocalStatus].
func (n *Node) handleLocalStatus(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var settings string
	if json.Unmarshal(body, &settings) != nil || settings != basicSettings(n.cfg) {
		return nil, apierr.Errorf(apierr.Conflict, "the node still runs with its earlier settings")
	}

	if err := n.Ready(); err != nil {
		return nil, apierr.Errorf(apierr.Unavailable, "%v", err)
	}
	return json.Marshal(n.BriefCluster(ctx))
}

// basicSettings returns the settings that init and join can change, in a form that can be compared.
func basicSettings(c Config) string {
	text := fmt.Sprintln(c.Region, c.DNS.Listen, c.DNS.Advertise, c.API.Listen, c.Cluster.Advertise, c.Probing.Allow, c.Probing.Reference)
	if c.API.Loopback == "" { // the running node may be of an earlier release
		return text
	}

	https, _ := json.Marshal([]any{c.API.Loopback, c.API.TLS, c.ACME}) // these types always encode
	return text + string(https)
}

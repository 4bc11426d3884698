package membership

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/crashloop"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// bootstrapDelay is how long a node listens for a cluster that it belonged to before it creates a new one. Members call
// each other several times a second.
const bootstrapDelay = 3 * time.Second

// shouldJoinExisting reports whether a node configured with bootstrap should join an existing cluster instead. A first
// node that has lost its disk still has that setting, and would otherwise create a second cluster. It detects the old
// one by the members' incoming calls, which name their cluster, and by asking the addresses in cluster.join.
func (m *Manager) shouldJoinExisting(ctx context.Context) (bool, error) {
	if m.Config.Cluster.WaitForPeers { // first, because an interrupted join leaves files behind
		if exists, err := m.awaitPeers(ctx); exists || err != nil {
			return exists, err
		}
	}

	if err := m.checkDataDirEmpty(); err != nil {
		return false, err
	}

	limit, cancel := context.WithTimeout(ctx, bootstrapDelay)
	defer cancel()

	met := make(chan peer.DiscoveredCluster, len(m.Config.Cluster.Join)+1)
	var looking sync.WaitGroup
	for _, addr := range m.Config.Cluster.Join {
		looking.Go(func() {
			if v, err := peer.DiscoverCluster(limit, addr); err == nil {
				met <- v
			}
		})
	}

	if ip, _ := nodeconfig.ValidateAddress(new(apierr.Problems), "", m.Config.Cluster.Advertise); !ip.IsLoopback() {
		looking.Go(func() {
			if v, ok := m.Port.AwaitCluster(limit); ok {
				met <- v
			}
		})
	}

	go func() {
		looking.Wait()
		close(met)
	}()

	v, ok := <-met
	switch {
	case !ok:
		return false, ctx.Err()
	case len(m.Config.Cluster.Join) == 0:
		return false, apierr.Errorf(apierr.Conflict, "ignoring bootstrap: true: this node seems to have lost its data, because a node of cluster %s, at %s, still treats it as a member, or lists it in cluster.join. To rejoin, remove bootstrap, list the cluster ports of running nodes in cluster.join, and set MERIDIAN_TOKEN. To create a new cluster anyway, choose another port in cluster.listen", v.Cluster, v.From)
	}

	m.Log.Warn("ignoring bootstrap: true: joining the existing cluster", "cluster", v.Cluster, "peer", v.From)
	return true, nil
}

// bootstrapCluster creates the keys and admin token of a new one-node cluster, and returns the change that initializes
// it.
func (m *Manager) bootstrapCluster() (*change.Change, error) {
	clusterID, seal := datadir.RandomID(), datadir.RandomBytes(32)
	token, record, err := newAdminToken(m.Token)
	if err != nil {
		return nil, err
	}

	authority, err := peer.NewAuthority(clusterID)
	if err != nil {
		return nil, err
	}

	id := datadir.RandomID()
	key, csr, err := datadir.NewKeyAndRequest(id)
	if err != nil {
		return nil, err
	}

	cert, err := authority.Issue(csr, id)
	if err != nil {
		return nil, err
	}
	if err := m.Dir.SaveIdentity(id, clusterID, authority.Certificate, cert, key, seal); err != nil {
		return nil, err
	}

	sealedCA, err := m.Dir.Seal(datadir.AuthorityKeyName, authority.Key)
	if err != nil {
		return nil, err
	}

	joinKey, err := m.Dir.Seal("join/"+record.ID, peer.JoinKey(token))
	if err != nil {
		return nil, err
	}
	if err := m.Dir.Write(datadir.TokenFile, []byte(token+"\n")); err != nil {
		return nil, err
	}
	if err := m.Dir.Write(datadir.ServerIDFile, []byte(id)); err != nil {
		return nil, err
	}

	identity, err := m.Dir.LoadIdentity(id)
	if err != nil {
		return nil, err
	}

	m.useIdentity(identity)
	if m.Token == "" && m.Notify != nil {
		notice := "The admin token is in " + m.Dir.Path(datadir.TokenFile)
		if m.Terminal {
			notice = fmt.Sprintf("admin token (kept in %s): %s", m.Dir.Path(datadir.TokenFile), token)
		}
		m.Notify(notice)
	}

	member := m.ownRecord()
	member.Voter = true
	return &change.Change{
		Request: "init-" + clusterID, Actor: "node/" + m.Config.Node, Clock: time.Now().UnixNano(),
		Body: change.InitCluster{
			Cluster: policy.Cluster{
				ID:          clusterID,
				CA:          authority.Certificate,
				CAKey:       sealedCA,
				JoinKeys:    map[string][]byte{record.ID: joinKey},
				MemberKeys:  map[string]policy.MemberKey{id: {Public: identity.PublicKey()}},
				Geolocation: policy.GeolocationSubdivisions,
			},
			Member: member, Token: record, Feature: feature.Latest,
		},
	}, nil
}

// startupFiles may be in a data directory that has never belonged to a cluster, because any start may create them.
var startupFiles = []string{
	datadir.JournalDir, datadir.HistoryDir, datadir.GeoDir, datadir.WindowFile, datadir.BreakGlassTokenFile, datadir.AuditFile,
	datadir.TemporaryCertFile, datadir.LocalTokenFile, datadir.EnrollingDir, crashloop.File, policy.SocketName, "lost+found",
	host.ReloadErrorName, host.LastGoodName,
}

// checkDataDirEmpty returns an error if the data directory holds anything that a previous cluster may have left.
func (m *Manager) checkDataDirEmpty() error {
	list, err := os.ReadDir(m.Config.DataDir)
	if err != nil {
		return err
	}

	for _, f := range list {
		if !slices.Contains(startupFiles, f.Name()) {
			return apierr.Errorf(apierr.Conflict, "the setting \"bootstrap: true\" needs an empty data directory, but %s contains %s; move it away to start a new cluster, or restore the whole directory to keep the old one", m.Config.DataDir, f.Name())
		}
	}
	return nil
}

// awaitPeers blocks until a node in cluster.join turns out to have a cluster, or all confirm that they are empty.
// Silence decides nothing: an unreachable peer may hold the cluster that this node belonged to before it lost its disk.
func (m *Manager) awaitPeers(ctx context.Context) (exists bool, err error) {
	defer m.problemText.Store(nil)

	logged := ""
	for {
		var unknown []string
		for _, addr := range m.Config.Cluster.Join {
			if addr == m.Config.Cluster.Advertise || peer.IsVacant(ctx, addr) {
				continue
			}

			v, err := peer.DiscoverCluster(ctx, addr)
			if err == nil {
				m.Log.Info("joining the existing cluster", "cluster", v.Cluster, "peer", addr)
				return true, nil
			}
			unknown = append(unknown, addr+" ("+silenceCause(err)+")")
		}

		if len(unknown) == 0 {
			return false, ctx.Err()
		}

		text := "waiting for " + strings.Join(unknown, ", ") + ": with cluster.waitForPeers, a cluster is created only when all peers are up and empty"
		if text != logged {
			logged = text
			m.problemText.Store(&text)
			m.Log.Info(text)
		}

		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(discoveryInterval):
		}
	}
}

// silenceCause says why a peer was not reached. Unlike the error's own text, it stays the same between attempts.
func silenceCause(err error) string {
	var lookup *net.DNSError
	switch isLookup := errors.As(err, &lookup); {
	case isLookup && lookup.IsNotFound:
		return "its name does not exist"
	case isLookup:
		return "its name cannot be looked up, because the DNS resolver fails"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	}
	return "no answer"
}

// newAdminToken returns the bootstrap admin token and its record. It uses the given MERIDIAN_TOKEN, or 256 random bits
// if that is empty.
func newAdminToken(given string) (token string, record policy.Token, err error) {
	token = given
	if token == "" {
		token = policy.FormatToken([32]byte(datadir.RandomBytes(32)))
	}
	if len(token) < 8 || strings.ContainsAny(token, " \t\r\n") {
		return "", policy.Token{}, fmt.Errorf("MERIDIAN_TOKEN is too short (%d characters) or contains whitespace; use at least 8 characters, ideally 32 random ones (openssl rand -hex 32)", len(token))
	}

	id, hash := policy.HashToken(token)
	return token, policy.Token{ID: id, Name: policy.FirstTokenName, Hash: hash, Role: policy.RoleAdmin}, nil
}

package setup

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// adminClient returns a client that is an admin of the node on this machine. The cluster's first token stands in for
// the local one if that is missing, or the node has no socket.
func adminClient(cfg *node.Config) (*api.Client, error) {
	token, err := localadmin.Token(cfg.DataDir)
	if err == nil {
		_, err = os.Stat(socketPath(cfg))
	}

	if err != nil {
		if token, _ = node.AdminToken(cfg.DataDir); token == "" {
			return nil, fmt.Errorf("the node gives root no access; see its log: %w", err)
		}
	}
	return nodeClient(cfg, token)
}

// socketPath returns the path of a node's Unix socket.
func socketPath(cfg *node.Config) string { return filepath.Join(cfg.DataDir, policy.SocketName) }

// refuses reports whether the node on this machine responds that a token is not valid.
func refuses(ctx context.Context, cfg *node.Config, token string) bool {
	conn, err := nodeClient(cfg, token)
	if err != nil {
		return false
	}

	res, err := conn.GetSession(ctx)
	if err != nil {
		return false
	}

	res.Body.Close()
	return res.StatusCode == http.StatusUnauthorized
}

// nodeClient returns a client for the node that runs on this machine. It prefers the Unix socket, which needs no
// certificate, but which a node lacks if its path is too long.
func nodeClient(cfg *node.Config, token string) (*api.Client, error) {
	_, noSocket := os.Stat(socketPath(cfg))
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "unix", socketPath(cfg))
		if err != nil && noSocket != nil && servesHTTP(cfg) {
			return dialer.DialContext(ctx, network, addr)
		}
		return conn, err
	}
	authorize := func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
		localadmin.ClaimUser(r.Header)
		return nil
	}

	doer := &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: time.Minute}
	return api.NewClient("http://"+localAPI(cfg)+"/api/v1", api.WithHTTPClient(doer), api.WithRequestEditorFn(authorize))
}

// decode returns the body of an API response, or the problem that it reports.
func decode[T any](res *http.Response, err error) (body T, _ error) {
	if err != nil {
		return body, err
	}
	defer res.Body.Close()

	if res.StatusCode >= http.StatusMultipleChoices {
		var problem api.Problem
		_ = json.NewDecoder(res.Body).Decode(&problem) // the status will do
		return body, fmt.Errorf("%s: %s", res.Status, problem.Detail)
	}

	err = json.NewDecoder(res.Body).Decode(&body)
	return body, err
}

// createJoinToken creates a join token through a running node.
func createJoinToken(ctx context.Context, cfg *node.Config) (joinToken, error) {
	conn, err := adminClient(cfg)
	if err != nil {
		return joinToken{}, err
	}

	// The joining machine compares the expiry with its wall clock, from which the cluster's clock may differ.
	const lifetime = time.Hour
	expires := time.Now().Add(lifetime)

	name := "join-" + strings.ToLower(rand.Text()[:6]) // an earlier run's token may still be valid
	request := api.TokenWrite{Name: name, Role: policy.RoleNode, ExpiresIn: lifetime.String()}
	made, err := decode[api.TokenMade](conn.CreateToken(ctx, nil, request))
	if err != nil {
		return joinToken{}, err
	}

	cluster, err := node.ClusterID(cfg.DataDir)
	return joinToken{
		Secret: made.Token, Address: cfg.Cluster.Advertise, Cluster: cluster, Expires: expires.Unix(),
		Allow: cfg.Probing.Allow, Reference: cfg.Probing.Reference,
	}, err
}

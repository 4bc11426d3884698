package setup

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// adminClient returns a client for the node that runs on this machine, with the cluster's first token. It prefers the
// Unix socket, which needs no certificate, but which a node lacks if its path is too long.
func adminClient(cfg *node.Config) (*api.Client, error) {
	token, err := node.AdminToken(cfg.DataDir)
	if err != nil {
		return nil, err
	}

	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		var dialer net.Dialer
		conn, err := dialer.DialContext(ctx, "unix", filepath.Join(cfg.DataDir, policy.SocketName))
		if err != nil && !cfg.HTTPS() {
			return dialer.DialContext(ctx, network, addr)
		}
		return conn, err
	}
	authorize := func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+token)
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

// keepNames is the safety rule of a new cluster.
var keepNames = api.SafetyRule{Name: "keep-names", MaxRemoved: "20%"}

// addKeepNames adds the rule keepNames through a running node, unless one has that name.
func addKeepNames(ctx context.Context, cfg *node.Config) error {
	conn, err := adminClient(cfg)
	if err != nil {
		return err
	}

	if _, err := decode[struct{}](conn.GetSafetyRule(ctx, keepNames.Name)); err == nil {
		return nil
	}

	_, err = decode[struct{}](conn.PutSafetyRule(ctx, keepNames.Name, nil, keepNames))
	return err
}

// createJoinToken creates a join token through a running node.
func createJoinToken(ctx context.Context, cfg *node.Config) (joinToken, error) {
	conn, err := adminClient(cfg)
	if err != nil {
		return joinToken{}, err
	}

	name := "join-" + strings.ToLower(rand.Text()[:6]) // an earlier run's token may still be valid
	request := api.TokenWrite{Name: name, Role: policy.RoleNode, ExpiresIn: "1h"}
	made, err := decode[api.TokenMade](conn.CreateToken(ctx, nil, request))
	if err != nil {
		return joinToken{}, err
	}

	cluster, err := node.ClusterID(cfg.DataDir)
	return joinToken{
		Secret: made.Token, Address: cfg.Cluster.Advertise, Cluster: cluster, Expires: made.ExpiresAt.Unix(),
		Allow: cfg.Probing.Allow, Reference: cfg.Probing.Reference,
	}, err
}

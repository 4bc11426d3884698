package sidecar

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// ErrTokenRefused is the error of [Greet] for a token that the cluster does not know.
var ErrTokenRefused = errors.New("the token is unknown, revoked or expired")

// A Greeting is what a machine learns from its first call to the cluster.
type Greeting struct {
	Members int // nodes and agents

	conn *cmdutil.Connection
	from netip.Addr // the address at which the node sees this machine
}

// Greet checks that a node answers, and that the token is a sidecar's.
func Greet(ctx context.Context, cfg Config) (Greeting, error) {
	conn, err := cmdutil.ConnectTo(cfg.Addr, cfg.Token, cfg.CA)
	if err != nil {
		return Greeting{}, err
	}

	traits, _, err := cmdutil.Decode[api.ProbeTraits](cmdutil.ReadResponse(conn.GetProbeTraits(ctx, nil)))
	switch {
	case isDenied(err):
		return Greeting{}, ErrTokenRefused
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return Greeting{}, errors.New("this machine does not trust the nodes' certificates; name the file of their certificate authority with --ca")
	case err != nil && cmdutil.IsTransient(err):
		return Greeting{}, err
	case traits.Role != policy.RoleSidecar:
		return Greeting{}, errors.New("this is not a sidecar's token; an admin can create one with: meridian token create NAME --role sidecar --scope region/NAME")
	}

	from, _ := netip.ParseAddr(traits.From)
	return Greeting{Members: len(traits.Addresses), conn: conn, from: from}, nil
}

// FindServer returns the name by which the cluster knows this machine: one of its addresses, its host name, or behind
// NAT the address at which the node sees it.
func (g Greeting) FindServer(ctx context.Context) (string, error) {
	own, err := host.InterfaceAddresses()
	if err != nil {
		return "", fmt.Errorf("cannot list this machine's addresses: %w", err)
	}

	var names []string
	for _, a := range slices.Concat(host.BestAddresses(own, netip.Addr{}), own) {
		if name := a.IP.String(); !a.IP.IsLinkLocalUnicast() && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if host, _ := os.Hostname(); strings.Contains(host, ".") {
		names = append(names, host)
	}
	if g.from.IsValid() && !slices.Contains(names, g.from.String()) {
		names = append(names, g.from.String())
	}

	known, err := g.knownServers(ctx, names)
	switch {
	case len(known) == 1:
		return known[0], nil
	case len(known) > 1:
		return "", fmt.Errorf("this machine has the addresses of several servers, %s; choose one with --server", strings.Join(known, ", "))
	case err != nil:
		return "", err
	}
	return "", fmt.Errorf("no server is configured at any of %s; name this one with --server as meridian server list shows it, or have it add itself with --pool", cmdutil.ShortList(names))
}

// knownServers returns the first of the names for each server that the cluster knows, and the last refusal.
func (g Greeting) knownServers(ctx context.Context, names []string) (known []string, refusal error) {
	var endpoints []string
	for _, name := range names {
		report := api.SidecarReport{Server: name, DryRun: true}
		switch orders, _, err := cmdutil.Decode[api.SidecarOrders](cmdutil.ReadResponse(g.conn.CheckInSidecar(ctx, report))); {
		case isUnknownServer(err):
		case err != nil:
			refusal = err
		case !slices.ContainsFunc(orders.Endpoints, func(id string) bool { return slices.Contains(endpoints, id) }):
			known = append(known, name)
			endpoints = append(endpoints, orders.Endpoints...)
		}
	}
	return known, refusal
}

// CheckReachable returns an error if a machine would register a private address, although it reaches the cluster through NAT.
func (g Greeting) CheckReachable(id Identity) error {
	if own, _ := netip.ParseAddr(id.Server); host.IsPublic(g.from) && !host.IsPublic(own) {
		return fmt.Errorf("this machine has the private address %s, but the node sees it at %s; name the one that clients use with --server", own, g.from)
	}
	return nil
}

package client

import (
	"context"
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// resolveTarget returns the target that text names. Text without a kind, such as us-east, must name only one.
func resolveTarget(ctx context.Context, g *cli.GlobalFlags, text string) (string, error) {
	text = addressTarget(text)
	_, invalid := policy.ParseTarget(text)
	if invalid == nil {
		return text, nil
	}

	conn, err := g.Connect()
	if err != nil {
		return "", err
	}

	targets, err := conn.Targets(ctx)
	if err != nil {
		return "", err
	}

	target, err := onlyTargetNamed(text, targets)
	if target != "" || err != nil {
		return target, err
	}

	if target = hostnameTarget(ctx, conn, text); target != "" {
		return target, nil
	}
	if looksLikeHost(text) {
		return "", fmt.Errorf("found no server or service %q; see meridian server list", text)
	}
	return "", fmt.Errorf("%w; nothing has that name either", invalid)
}

// hostnameTarget returns the target for the server with a hostname, or "" if it finds none.
func hostnameTarget(ctx context.Context, conn *cli.Connection, text string) string {
	host := policy.TargetHostname("address/" + text)
	if host == "" {
		return ""
	}

	servers, _, _ := cli.Decode[api.ServerList](cli.ReadResponse(
		conn.ListServers(ctx, &api.ListServersParams{Address: host})))
	if len(servers.Items) == 0 {
		return ""
	}
	return "address/" + host
}

// onlyTargetNamed returns the one of some distinct targets that has a name, or "" if none has. It fails if several have.
func onlyTargetNamed(name string, targets []string) (string, error) {
	var found []string
	for _, target := range targets {
		kind, rest, _ := strings.Cut(target, "/")
		_, endpoint, _ := strings.Cut(rest, "/")
		if target == policy.CanonicalTarget(kind+"/"+name) || (kind == "endpoint" && endpoint == name) {
			found = append(found, target)
		}
	}

	if len(found) > 1 {
		return "", fmt.Errorf("%q is ambiguous; write one of %s", name, cli.ShortList(found))
	}
	return strings.Join(found, ""), nil
}

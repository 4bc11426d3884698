package cmdutil

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// ErrAmbiguous is in the error for a name that several targets have.
var ErrAmbiguous = errors.New("is ambiguous")

// Kinds lists the kinds of target that a command takes, such as "region". Nil stands for all that a drain takes.
type Kinds []string

// NamedKinds are the kinds of target other than an address. Plans and conditions take only these.
var NamedKinds = Kinds{policy.TargetRegion, policy.TargetProvider, policy.TargetAZ, policy.TargetPool, policy.TargetEndpoint, policy.TargetService, policy.TargetLabel}

// include reports whether the kind of a target is among k.
func (k Kinds) include(target string) bool {
	kind, _, _ := strings.Cut(target, "/")
	return k == nil || slices.Contains(k, kind)
}

// ResolveTarget returns the target that text names. A target with its kind is returned without asking a node. Any other
// text, such as us-east, must name exactly one target of the given kinds, or one of more, which lists further
// candidates. If addresses are not among the kinds, a server's address or hostname stands for its only endpoint.
func (g *GlobalFlags) ResolveTarget(ctx context.Context, text string, kinds Kinds, more ...string) (string, error) {
	target := AddressTarget(text)
	_, invalid := policy.ParseTarget(target)
	if invalid == nil && (kinds.include(target) || policy.TargetKind(target) != policy.TargetAddress) {
		return target, nil
	}

	conn, err := g.Connect()
	if err != nil {
		return "", err
	}
	if invalid == nil {
		return conn.onlyEndpointAt(ctx, target)
	}

	all, err := conn.Targets(ctx)
	if IsErrorKind(err, "forbidden") {
		return "", fmt.Errorf("cannot look up %q, so write it with its kind, as in pool/NAME: %w", text, err)
	}
	if err != nil {
		return "", err
	}

	candidates := slices.DeleteFunc(slices.Clone(all), func(t string) bool { return !kinds.include(t) })
	if target, err := OnlyNamed(text, append(candidates, more...)); target != "" || err != nil {
		return target, err
	}

	switch host, others := conn.HostnameTarget(ctx, text), allNamed(text, all); {
	case host != "" && kinds.include(host):
		return host, nil
	case host != "":
		return conn.onlyEndpointAt(ctx, host)
	case len(others) > 0:
		return "", fmt.Errorf("%q is %s, but only these kinds will do here: %s", text, ShortList(others), strings.Join(kinds, ", "))
	case LooksLikeHost(text):
		return "", fmt.Errorf("found no server or service %q; see meridian server list", text)
	case kinds != nil && !strings.Contains(text, "/"):
		return "", fmt.Errorf("nothing is named %q among these kinds: %s", text, strings.Join(kinds, ", "))
	}
	return "", fmt.Errorf("%w; nothing has that name either", invalid)
}

// ResolveEach replaces each text in a list by what resolve returns for it.
func ResolveEach(list []string, resolve func(text string) (string, error)) (err error) {
	for i := range list {
		if list[i], err = resolve(list[i]); err != nil {
			return err
		}
	}
	return nil
}

// ResolveEndpoint returns POOL/ENDPOINT for a server's name, address or hostname. Text with a slash is returned as it is.
func (g *GlobalFlags) ResolveEndpoint(ctx context.Context, text string) (string, error) {
	if strings.Contains(text, "/") {
		return text, nil
	}

	id, err := g.ResolveTarget(ctx, text, Kinds{policy.TargetEndpoint})
	return policy.EndpointPath(id), err
}

// WithEndpointKind returns the ID for POOL/NAME, and any other text as it is. It serves the commands whose tokens may not
// look up names.
func WithEndpointKind(text string) string {
	if strings.Count(text, "/") == 1 {
		return "endpoint/" + text
	}
	return text
}

// A ClauseForm says where a clause such as down:us-east or load:us-east>90 has its target.
type ClauseForm struct {
	kinds Kinds
	end   string // what follows the target, if anything
}

// The forms of clauses that have a target, by the word before the colon.
var (
	Assumptions = map[string]ClauseForm{
		"down": {}, "up": {}, "drain": {}, "force-up": {}, "force-down": {}, "failing": {end: "="}, "share": {end: "="},
	}
	Conditions = map[string]ClauseForm{
		"down": {kinds: NamedKinds}, "load": {Kinds{policy.TargetPool, policy.TargetRegion}, ">"}, "latency": {Kinds{policy.TargetRegion}, ">"},
	}
)

// ResolveClauses resolves the targets in a list of clauses, in place. It leaves clauses of other forms for the node to
// judge.
func (g *GlobalFlags) ResolveClauses(ctx context.Context, clauses []string, forms map[string]ClauseForm) error {
	return ResolveEach(clauses, func(clause string) (string, error) {
		word, rest, _ := strings.Cut(clause, ":")
		form, ok := forms[word]
		end := strings.LastIndex(rest, form.end)
		if !ok || end <= 0 {
			return clause, nil
		}

		target, err := g.ResolveTarget(ctx, rest[:end], form.kinds)
		return word + ":" + target + rest[end:], err
	})
}

// AddressTarget returns the target for an IP address, with or without "address/". Of a server's addresses joined by "+",
// as server list shows them, it takes the first. It returns any other text as it is.
func AddressTarget(text string) string {
	first, _, _ := strings.Cut(text, "+")
	if target := policy.CanonicalTarget(first); policy.TargetKind(target) == policy.TargetAddress {
		return target
	}
	return text
}

// LooksLikeHost reports whether an argument is an address or a hostname, and not POOL/ENDPOINT.
func LooksLikeHost(text string) bool {
	return !strings.Contains(text, "/") && strings.ContainsAny(text, ".:")
}

// ServersAt returns the servers with an address or a hostname. It fails if there is none.
func (c *Connection) ServersAt(ctx context.Context, address string) (api.ServerList, error) {
	servers, _, err := Decode[api.ServerList](ReadResponse(c.ListServers(ctx, &api.ListServersParams{Address: address})))
	if err == nil && len(servers.Items) == 0 {
		err = fmt.Errorf("no server has the address %q; meridian server list shows them all", address)
	}
	return servers, err
}

// EndpointsAt returns the IDs of the endpoints under an address target. It fails if there is none.
func (c *Connection) EndpointsAt(ctx context.Context, target string) (ids []string, err error) {
	servers, err := c.ServersAt(ctx, strings.TrimPrefix(target, "address/"))
	for _, server := range servers.Items {
		ids = append(ids, server.Endpoints...)
	}
	return ids, err
}

// onlyEndpointAt returns the ID of the endpoint under an address target. It fails unless there is exactly one.
func (c *Connection) onlyEndpointAt(ctx context.Context, target string) (string, error) {
	ids, err := c.EndpointsAt(ctx, target)
	if err != nil {
		return "", err
	}
	if len(ids) != 1 {
		for i, id := range ids {
			ids[i] = policy.EndpointPath(id)
		}
		return "", fmt.Errorf("%q %w, as it is in several pools; write one of %s", strings.TrimPrefix(target, "address/"), ErrAmbiguous, ShortList(ids))
	}
	return ids[0], nil
}

// HostnameTarget returns the target for the server with a hostname, or "" if it finds none.
func (c *Connection) HostnameTarget(ctx context.Context, text string) string {
	host := policy.TargetHostname("address/" + text)
	if host == "" {
		return ""
	}

	if _, err := c.ServersAt(ctx, host); err != nil {
		return ""
	}
	return "address/" + host
}

// OnlyNamed returns the one of some distinct targets that has a name, or "" if none has. It fails if several have.
func OnlyNamed(name string, targets []string) (string, error) {
	found := allNamed(name, targets)
	if len(found) > 1 {
		return "", fmt.Errorf("%q %w; write one of %s", name, ErrAmbiguous, ShortList(found))
	}
	return strings.Join(found, ""), nil
}

// allNamed returns the targets that have a name.
func allNamed(name string, targets []string) (found []string) {
	for _, target := range targets {
		kind, rest, _ := strings.Cut(target, "/")
		_, endpoint, _ := strings.Cut(rest, "/")
		if target == policy.CanonicalTarget(kind+"/"+name) || (kind == policy.TargetEndpoint && endpoint == name) {
			found = append(found, target)
		}
	}
	return found
}

package webserver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
)

var adminSetting = regexp.MustCompile(`(?m)^\s*admin\s.*`)

// caddyAdmin is the address of Caddy's admin API.
type caddyAdmin struct {
	network, address string
	origin           string // the first that it allows, if it lists any
}

// admin returns the address of the server's admin API.
func (c caddy) admin(ctx context.Context) (caddyAdmin, error) {
	text, _ := c.readConfig(ctx) // adapt reports the error
	setting := adminSetting.FindString(withoutComments(text))
	data, err := c.adapt(ctx)

	// Only Caddy has the values of its variables. Without them, the address is known only if it is the usual one.
	switch hasVariables := strings.Contains(text, "{$"); {
	case strings.Contains(setting, "{$") || (err != nil && hasVariables && setting != ""):
		return caddyAdmin{}, errors.New("the Caddyfile has variables, whose values the sidecar does not know; " +
			"give it a --close-command that reloads Caddy with them, such as 'systemctl reload caddy'")
	case err != nil && !hasVariables:
		return caddyAdmin{}, err
	}

	config := parseCaddy(data).Admin
	if config.Disabled {
		return caddyAdmin{}, errors.New("the Caddyfile has admin off, so Caddy cannot be reloaded; " +
			"give it a socket instead, as in admin unix//run/caddy/admin.sock")
	}

	admin := caddyAdmin{network: "tcp", address: strings.TrimPrefix(cmp.Or(config.Listen, "localhost:2019"), "tcp/")}
	if path, ok := strings.CutPrefix(config.Listen, "unix/"); ok {
		admin.network = "unix"
		admin.address, _, _ = strings.Cut(path, "|") // which its mode follows
	}

	admin.origin = strings.TrimPrefix(cmp.Or(config.Origins...), "http://")
	return admin, nil
}

// call sends a request for a path in the running configuration, and returns the response's body. A change reloads the
// server, even if it changes nothing.
func (a caddyAdmin) call(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, method, "http://caddy/config/"+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}

	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Cache-Control", "must-revalidate")
	switch {
	case a.origin != "":
		req.Host = a.origin
		req.Header.Set("Origin", "http://"+a.origin)
	case a.network == "unix":
		req.Host = " " // Go sends an empty host for an invalid one, and Caddy 2.6 accepts no other
	default:
		req.Host = a.address
	}

	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, a.network, a.address)
	}}
	res, err := transport.RoundTrip(req)
	if err != nil {
		return nil, fmt.Errorf("cannot reach Caddy's admin API: %w", err)
	}
	defer res.Body.Close()

	reply, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK { // the reply may quote the configuration
		err = &CommandError{Line: method + " /config/" + path, Err: errors.New(res.Status), Output: string(bytes.TrimSpace(reply))}
	}
	return reply, err
}

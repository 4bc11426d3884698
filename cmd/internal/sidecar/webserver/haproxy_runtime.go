package webserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	runtimeTimeout = 5 * time.Second
	maxReply       = 16 << 20 // bytes
)

var statsSocket = regexp.MustCompile(`(?m)^\s*stats\s+socket\s+"?([^\s"]+)(.*)`)

// A runtime is a socket of HAProxy's runtime API.
type runtime struct {
	network, address string
	prefix           string // has the master pass a command to its worker
}

// findRuntime returns the socket that answers and may do the most.
func (h haproxy) findRuntime(ctx context.Context, config string) (_ runtime, ok bool) {
	dir := "/"
	var sockets []runtime
	if h.main != nil {
		dir = h.main.dir
		for _, value := range h.main.values("-S") {
			address, _, _ := strings.Cut(value, ",")
			sockets = append(sockets, parseRuntime(dir, address, "@1 "))
		}
	}

	for _, m := range statsSocket.FindAllStringSubmatch(config, -1) {
		if slices.Contains(strings.Fields(m[2]), "admin") {
			sockets = slices.Insert(sockets, 0, parseRuntime(dir, m[1], ""))
		} else {
			sockets = append(sockets, parseRuntime(dir, m[1], ""))
		}
	}

	for _, r := range sockets {
		if info, err := r.ask(ctx, "show info"); err == nil && strings.Contains(info, "Pid: ") {
			return r, true
		}
	}
	return runtime{}, false
}

// parseRuntime reads the address of a socket, whose path may be relative to dir.
func parseRuntime(dir, address, prefix string) runtime {
	family, rest, found := strings.Cut(address, "@")
	if !found {
		rest = address
	}

	switch host, port, hasPort := strings.CutLast(rest, ":"); {
	case family == "abns":
		return runtime{"unix", "@" + rest, prefix}
	case family == "unix" || strings.HasPrefix(rest, "/") || !hasPort:
		return runtime{"unix", resolve(dir, rest), prefix}
	default:
		return runtime{"tcp", net.JoinHostPort(strings.Trim(host, "[]*"), port), prefix}
	}
}

// ask sends a command, and returns the reply.
func (r runtime) ask(ctx context.Context, command string) (string, error) {
	conn, err := (&net.Dialer{Timeout: runtimeTimeout}).DialContext(ctx, r.network, r.address)
	if err != nil {
		return "", err
	}
	defer conn.Close()

	// The master waits for further commands until the connection is half closed.
	_, err = fmt.Fprintf(conn, "%s%s\n", r.prefix, command)
	if half, ok := conn.(interface{ CloseWrite() error }); ok && r.prefix != "" {
		err = errors.Join(err, half.CloseWrite())
	}
	if err = errors.Join(err, conn.SetDeadline(time.Now().Add(runtimeTimeout))); err != nil {
		return "", err
	}

	reply, err := io.ReadAll(io.LimitReader(conn, maxReply))
	return strings.TrimSpace(string(reply)), err
}

// setPatterns replaces what HAProxy has read from a file with one pattern, or none. loss says why it is not reloaded.
func (r runtime) setPatterns(ctx context.Context, file, pattern, loss string) error {
	commands := []string{"clear acl " + file}
	if pattern != "" {
		commands = append(commands, "add acl "+file+" "+pattern)
	}

	for _, command := range commands {
		switch reply, err := r.ask(ctx, command); {
		case err != nil:
			return fmt.Errorf("%w: cannot use HAProxy's runtime socket: %w", ErrNoEffect, err)
		case strings.HasPrefix(reply, "Unknown ACL"):
			return fmt.Errorf("%w: HAProxy has not loaded the sidecar's line; reload it yourself, because that %s", ErrNoEffect, loss)
		case reply != "":
			return fmt.Errorf("%w: a reload %s, and HAProxy's runtime socket answers %q; give that socket level admin", ErrNoEffect, loss, reply)
		}
	}
	return nil
}

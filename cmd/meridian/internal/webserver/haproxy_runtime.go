package webserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	runtimeTimeout = 5 * time.Second
	maxReply       = 16 << 20 // bytes
)

// The values of "show servers state" for a server that is as a reload would leave it, and the flags of its check.
const (
	running         = "2" // srv_op_state
	notInMaint      = "0" // srv_admin_state
	disabledInFile  = "5"
	checkConfigured = 0x02
	checkEnabled    = 0x04
)

var (
	statsSocket  = regexp.MustCompile(`(?m)^\s*stats\s+socket\s+"?([^\s"]+)(.*)`)
	quicBind     = regexp.MustCompile(`(?m)^\s*bind\s+\S*quic[46]@`)
	hardStop     = regexp.MustCompile(`(?m)^\s*hard-stop-after\s`)
	stateFile    = regexp.MustCompile(`(?m)^\s*load-server-state-from-file\s+(global|local)`)
	usedTable    = regexp.MustCompile(`\bused:[1-9]`)
	patternFile  = regexp.MustCompile(`(?m)^-?\d+ \((.+?)\) pattern loaded from file`)
	stoppedProxy = regexp.MustCompile(`,FRONTEND,.*,(STOP|PAUSED),`)
)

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

	switch i := strings.LastIndexByte(rest, ':'); {
	case family == "abns":
		return runtime{"unix", "@" + rest, prefix}
	case family == "unix" || strings.HasPrefix(rest, "/") || i < 0:
		return runtime{"unix", resolve(dir, rest), prefix}
	default:
		return runtime{"tcp", net.JoinHostPort(strings.Trim(rest[:i], "[]*"), rest[i+1:]), prefix}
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

// configuredLoss returns the harm that every reload with a configuration does, or "". The phrase's subject is the reload.
func configuredLoss(config string) string {
	switch {
	case quicBind.MatchString(config):
		return "would fail requests over HTTP/3"
	case hardStop.MatchString(config):
		return "would cut long requests off after hard-stop-after"
	}
	return ""
}

// reloadLoss is like configuredLoss, but also covers what the running server has that its files lack. own is the
// sidecar's file.
func (r runtime) reloadLoss(ctx context.Context, config, own string) string {
	states, err := r.ask(ctx, "show servers state")
	if err != nil || !strings.Contains(states, "srv_op_state") {
		return "may forget the states of its servers"
	}
	if server := changedServer(states, config); server != "" {
		return "would forget the state of the server " + server
	}

	if stateFile.MatchString(config) {
		return "would load an older state of its servers"
	}
	if tables, _ := r.ask(ctx, "show table"); usedTable.MatchString(tables) {
		return "may empty its stick tables"
	}
	if frontends, _ := r.ask(ctx, "show stat -1 1 -1"); stoppedProxy.MatchString(frontends) {
		return "would enable a disabled frontend"
	}
	if file := r.changedPatterns(ctx, own); file != "" {
		return "would change the entries of " + file
	}
	return configuredLoss(config)
}

// changedServer returns the first server in the reply to "show servers state" that a reload would change, or "".
func changedServer(states, config string) string {
	var columns []string
	for line := range strings.Lines(states) {
		values := strings.Fields(line)
		if len(values) > 0 && values[0] == "#" {
			columns = values[1:]
			continue
		}

		row := map[string]string{}
		for i := range min(len(values), len(columns)) {
			row[columns[i]] = values[i]
		}
		if len(row) > 0 && !isAsConfigured(row, config) {
			return row["be_name"] + "/" + row["srv_name"]
		}
	}
	return ""
}

// isAsConfigured reports whether a server has the state with which HAProxy starts. Until its first check, it counts as up.
func isAsConfigured(row map[string]string, config string) bool {
	if row["srv_admin_state"] == disabledInFile {
		return true
	}

	check, _ := strconv.Atoi(row["srv_check_state"])
	if row["srv_op_state"] != running || row["srv_admin_state"] != notInMaint || row["srv_uweight"] != row["srv_iweight"] ||
		check&(checkConfigured|checkEnabled) == checkConfigured {
		return false
	}

	// A server may have been added or moved. One with a host name or a Unix socket has no address to compare.
	address := ""
	if row["srv_fqdn"] == "-" && row["srv_addr"] != "-" {
		address = `\S*` + regexp.QuoteMeta(row["srv_addr"]) + `\]?(:` + regexp.QuoteMeta(row["srv_port"]) + `)?\s`
	}
	declared, _ := regexp.MatchString(`\bserver\s+`+regexp.QuoteMeta(row["srv_name"])+`\s+`+address, config)
	return declared || (row["srv_fqdn"] != "-" && strings.Contains(config, "server-template"))
}

// changedPatterns returns a map or ACL file, other than own, whose entries differ from those that HAProxy has, or "".
func (r runtime) changedPatterns(ctx context.Context, own string) string {
	seen := map[string]bool{own: true}
	for _, kind := range []string{"map", "acl"} { // the list of ACLs has the maps too
		list, _ := r.ask(ctx, "show "+kind)
		for _, m := range patternFile.FindAllStringSubmatch(list, -1) {
			if seen[m[1]] {
				continue
			}

			seen[m[1]] = true
			loaded, _ := r.ask(ctx, "show "+kind+" "+m[1])
			stored, _ := os.ReadFile(m[1]) // a file that cannot be read differs, unless it has no entries
			if !slices.Equal(entries(loaded, 1), entries(string(stored), 0)) {
				return m[1]
			}
		}
	}
	return ""
}

// entries returns the sorted lines of a list of patterns, each without its first skip words.
func entries(text string, skip int) (list []string) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > skip && !strings.HasPrefix(words[0], "#") {
			list = append(list, strings.Join(words[skip:], " "))
		}
	}

	slices.Sort(list)
	return list
}

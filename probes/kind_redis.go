package probes

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// probeRedis logs in, pings, and asks for the role. It implements RESP2 itself, because the protocol is small and
// client libraries keep connection pools.
func probeRedis(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.Redis
	var sentinels *sentinelPoll
	if c.Sentinels != nil {
		sentinels = t.pollSentinels(ctx, c.Sentinels)
		defer sentinels.stop()
	}

	r, err := t.dialRedis(ctx, c.Port, c.User, c.Password, c.TLS, c.SNI)
	if err != nil {
		return err
	}
	defer r.close()

	sent := t.Trace.endLogin()
	if _, err := r.call("PING"); err != nil {
		return err
	}

	t.Trace.FirstByte = time.Since(sent)
	if c.Role == "" {
		return nil
	}

	info, err := r.call("INFO", "replication")
	if err != nil {
		return err
	}

	s, err := redisReplication(parseRedisInfo(info))
	if err != nil {
		return err
	}

	if sentinels != nil {
		s.Cluster = clusterID("sentinel " + c.Sentinels.Master)
		if s.Role == monitor.RolePrimary {
			server, err := r.call("INFO", "server")
			if err != nil {
				return err
			}
			s.Decided, s.Term, s.reason = sentinels.confirmPrimary(t, parseRedisInfo(server)["run_id"])
		}
	}

	return t.checkRole(s, c.Role, c.MaxLag)
}

// dialRedis connects to a Redis server or Sentinel and logs in.
func (t *Target) dialRedis(ctx context.Context, port int, user string, secret *secrets.Ref, mode, sni string) (*redisConn, error) {
	password, err := t.openSecret(secret)
	if err != nil {
		return nil, err
	}

	conn, err := t.dial(ctx, port)
	if err != nil {
		return nil, err
	}

	r := &redisConn{conn: conn, stop: closeOnDone(ctx, conn)}
	if err := t.redisLogin(ctx, r, user, password, mode, sni); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// redisLogin starts TLS if mode requires it, and authenticates if there is a password.
func (t *Target) redisLogin(ctx context.Context, r *redisConn, user, password, mode, sni string) error {
	if mode != monitor.TLSDisable {
		secure, err := t.handshake(ctx, r.conn, t.serverName(sni, ""), mode == monitor.TLSVerify)
		if err != nil {
			return err
		}

		r.conn = secure
		if password != "" {
			if err := t.requireVerifiedServer("the password", "set tls: verify, or tls: disable on a trusted network"); err != nil {
				return err
			}
		}
	}

	r.r = bufio.NewReader(io.LimitReader(r.conn, maxSessionBytes))
	if password == "" {
		return nil
	}

	words := []string{"AUTH", password}
	if user != "" {
		words = []string{"AUTH", user, password}
	}

	_, err := r.call(words...)
	return err
}

// parseRedisInfo parses the reply to INFO into keys and values.
func parseRedisInfo(text string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok {
			fields[k] = v
		}
	}
	return fields
}

// redisReplication derives a server's role and lag from the fields of INFO replication.
func redisReplication(fields map[string]string) (replicationState, error) {
	var s replicationState
	switch fields["role"] {
	case "master":
		s.Role = monitor.RolePrimary
		return s, nil
	case "slave":
		s.Role = monitor.RoleReplica
	default:
		return s, errNotRedis
	}

	seconds, err := strconv.Atoi(fields["master_last_io_seconds_ago"])
	switch {
	case fields["master_link_status"] != "up":
		s.reason = "it has no link to its primary"
	case err != nil || seconds < 0:
		s.reason = "it has not heard from its primary yet"
	default:
		s.lagKnown, s.lag = true, time.Duration(seconds)*time.Second
		return s, nil
	}

	s.stopped = fail(monitor.CauseLag, 0, "%s", s.reason)
	return s, nil
}

// redisConn is a minimal RESP2 client connection.
type redisConn struct {
	conn net.Conn
	r    *bufio.Reader
	stop func() bool
}

func (c *redisConn) close() {
	c.stop()
	c.conn.Close()
}

const notRedisText = "not a Redis response"

var errNotRedis = fail(monitor.CauseProtocol, 0, "%s", notRedisText)

// call sends a command and returns its string reply.
func (c *redisConn) call(words ...string) (string, error) {
	if err := c.send(words...); err != nil {
		return "", err
	}
	kind, rest, err := c.readLine()
	if err != nil {
		return "", err
	}
	return c.readString(kind, rest)
}

// callMap sends a command whose reply is a list of keys and values.
func (c *redisConn) callMap(words ...string) (map[string]string, error) {
	if err := c.send(words...); err != nil {
		return nil, err
	}

	kind, rest, err := c.readLine()
	if err != nil {
		return nil, err
	}
	if kind == '-' {
		return nil, redisError(rest)
	}

	n, err := strconv.Atoi(rest)
	if kind != '*' || err != nil || n < 0 || n > 1000 || n%2 != 0 {
		return nil, errNotRedis
	}

	fields := make(map[string]string, n/2)
	var key string
	for i := range n {
		kind, rest, err := c.readLine()
		if err != nil {
			return nil, err
		}

		text, err := c.readString(kind, rest)
		if err != nil {
			return nil, err
		}

		if i%2 == 0 {
			key = text
		} else {
			fields[key] = text
		}
	}

	return fields, nil
}

// send writes one command as a RESP array.
func (c *redisConn) send(words ...string) error {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(words))
	for _, w := range words {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(w), w)
	}
	_, err := io.WriteString(c.conn, b.String())
	return err
}

// readLine reads the first line of a reply or list element, and returns its type byte and the rest.
func (c *redisConn) readLine() (kind byte, rest string, err error) {
	line, err := c.r.ReadSlice('\n') // Redis sends no line over 4 KiB
	if err != nil {
		return 0, "", sanitizeError(err, monitor.CauseProtocol, notRedisText)
	}
	text := strings.TrimRight(string(line), "\r\n")
	if text == "" {
		return 0, "", errNotRedis
	}
	return text[0], text[1:], nil
}

// readString completes a simple string, bulk string or error reply whose first line has been read.
func (c *redisConn) readString(kind byte, rest string) (string, error) {
	switch kind {
	case '+':
		return rest, nil
	case '-':
		return "", redisError(rest)
	case '$':
		n, err := strconv.Atoi(rest)
		if err != nil || n < 0 || n > 64<<10 {
			return "", errNotRedis
		}
		buf := make([]byte, n+2)
		if _, err := io.ReadFull(c.r, buf); err != nil {
			return "", sanitizeError(err, monitor.CauseProtocol, notRedisText)
		}
		return string(buf[:n]), nil
	}

	return "", errNotRedis
}

var (
	errRedisRejected     = fail(monitor.CauseContent, 0, "the server refuses the command (ERR)")
	errRedisNoPermission = fail(monitor.CauseContent, 0, "permission denied; allow the user PING and INFO in the Redis ACL (NOPERM)")
)

// redisError translates an error reply by its first word. It does not quote the server's message.
func redisError(text string) error {
	code, _, _ := strings.Cut(text, " ")
	switch code {
	case "LOADING":
		return fail(monitor.CauseContent, 0, "the server is loading its data (LOADING)")
	case "NOAUTH":
		return fail(monitor.CauseContent, 0, "the server requires a password (NOAUTH)")
	case "WRONGPASS":
		return fail(monitor.CauseContent, 0, "login failed: wrong user or password (WRONGPASS)")
	case "NOPERM":
		return errRedisNoPermission
	case "MASTERDOWN":
		return fail(monitor.CauseContent, 0, "the Redis replica has no link to its primary (MASTERDOWN)")
	case "DENIED":
		return fail(monitor.CauseContent, 0, "the server is in protected mode and rejects this node's address (DENIED)")
	case "ERR":
		return errRedisRejected
	}

	return fail(monitor.CauseContent, 0, "the server returned an error")
}

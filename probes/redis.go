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

	"github.com/meridian-gtm/meridian/policy"
)

// probeRedis logs in, pings, and asks for the role. It implements RESP2 itself, because the protocol is small and
// client libraries keep connection pools.
func probeRedis(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.Redis
	var sentinels *sentinels
	if c.Sentinels != nil {
		sentinels = t.askSentinels(ctx, c.Sentinels)
		defer sentinels.end()
	}
	r, err := t.redis(ctx, c.Port, c.User, c.Password, c.TLS, c.SNI)
	if err != nil {
		return err
	}
	defer r.close()
	sent := time.Now()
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
	s, err := redisStanding(redisInfo(info))
	if err != nil {
		return err
	}
	if sentinels != nil {
		s.Cluster = clusterOf("sentinel " + c.Sentinels.Master)
		if s.Role == policy.RolePrimary {
			server, err := r.call("INFO", "server")
			if err != nil {
				return err
			}
			s.Decided, s.Term, s.why = sentinels.decide(t, redisInfo(server)["run_id"])
		}
	}
	return t.judge(s, c.Role, c.MaxLag)
}

// dialRedis connects to a Redis server or Sentinel and logs in.
func (t *Target) redis(ctx context.Context, port int, user string, secret *policy.SecretRef, mode, sni string) (*redisConn, error) {
	password, err := t.open(secret)
	if err != nil {
		return nil, err
	}
	conn, err := t.dial(ctx, port)
	if err != nil {
		return nil, err
	}
	r := &redisConn{conn: conn, stop: cutAtEnd(ctx, conn)}
	if err := t.redisLogin(ctx, r, user, password, mode, sni); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

// redisLogin starts TLS if mode requires it, and authenticates if there is a password.
func (t *Target) redisLogin(ctx context.Context, r *redisConn, user, password, mode, sni string) error {
	if mode != policy.TLSDisable {
		secure, err := t.handshake(ctx, r.conn, t.serverName(sni, ""), mode == policy.TLSVerify)
		if err != nil {
			return err
		}
		r.conn = secure
		if password != "" {
			if err := t.mayTell("the password", "set tls: verify, or tls: disable on a trusted network"); err != nil {
				return err
			}
		}
	}
	r.r = bufio.NewReader(io.LimitReader(r.conn, maxSession))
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
func redisInfo(text string) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(text) {
		if k, v, ok := strings.Cut(strings.TrimRight(line, "\r\n"), ":"); ok {
			fields[k] = v
		}
	}
	return fields
}

// redisReplication derives a server's role and lag from the fields of INFO replication.
func redisStanding(fields map[string]string) (standing, error) {
	var s standing
	switch fields["role"] {
	case "master":
		s.Role = policy.RolePrimary
		return s, nil
	case "slave":
		s.Role = policy.RoleReplica
	default:
		return s, errNotRedis
	}
	seconds, err := strconv.Atoi(fields["master_last_io_seconds_ago"])
	switch {
	case fields["master_link_status"] != "up":
		s.why = "it has no link to its primary"
	case err != nil || seconds < 0:
		s.why = "it has not heard from its primary yet"
	default:
		s.lagKnown, s.lag = true, time.Duration(seconds)*time.Second
		return s, nil
	}
	s.stopped = fail(policy.CauseLag, 0, "%s", s.why)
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

const notRedis = "not a Redis response"

var errNotRedis = fail(policy.CauseProtocol, 0, "%s", notRedis)

// call sends a command and returns its string reply.
func (c *redisConn) call(words ...string) (string, error) {
	if err := c.send(words...); err != nil {
		return "", err
	}
	kind, rest, err := c.line()
	if err != nil {
		return "", err
	}
	return c.text(kind, rest)
}

// callMap sends a command whose reply is a list of keys and values.
func (c *redisConn) pairs(words ...string) (map[string]string, error) {
	if err := c.send(words...); err != nil {
		return nil, err
	}
	kind, rest, err := c.line()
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
		kind, rest, err := c.line()
		if err != nil {
			return nil, err
		}
		text, err := c.text(kind, rest)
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
func (c *redisConn) line() (kind byte, rest string, err error) {
	line, err := c.r.ReadSlice('\n') // Redis sends no line over 4 KiB
	if err != nil {
		return 0, "", known(err, policy.CauseProtocol, notRedis)
	}
	text := strings.TrimRight(string(line), "\r\n")
	if text == "" {
		return 0, "", errNotRedis
	}
	return text[0], text[1:], nil
}

// readString completes a simple string, bulk string or error reply whose first line has been read.
func (c *redisConn) text(kind byte, rest string) (string, error) {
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
			return "", known(err, policy.CauseProtocol, notRedis)
		}
		return string(buf[:n]), nil
	}
	return "", errNotRedis
}

var (
	errRedisRefuses = fail(policy.CauseContent, 0, "the server refuses the command (ERR)")
	errRedisForbids = fail(policy.CauseContent, 0, "permission denied; allow the user PING and INFO (NOPERM)")
)

// redisError translates an error reply by its first word. It does not quote the server's message.
func redisError(text string) error {
	code, _, _ := strings.Cut(text, " ")
	switch code {
	case "LOADING":
		return fail(policy.CauseContent, 0, "is loading its data (LOADING)")
	case "NOAUTH":
		return fail(policy.CauseContent, 0, "the server requires a password (NOAUTH)")
	case "WRONGPASS":
		return fail(policy.CauseContent, 0, "login failed: wrong user or password (WRONGPASS)")
	case "NOPERM":
		return errRedisForbids
	case "MASTERDOWN":
		return fail(policy.CauseContent, 0, "it has no link to its primary (MASTERDOWN)")
	case "DENIED":
		return fail(policy.CauseContent, 0, "the server is in protected mode and rejects this node's address (DENIED)")
	case "ERR":
		return errRedisRefuses
	}
	return fail(policy.CauseContent, 0, "the server returned an error")
}

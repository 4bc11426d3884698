package probes

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probePostgres logs in and runs a query. It uses the simple protocol and no startup parameters, so that it also works
// through a pooler such as PgBouncer.
func probePostgres(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.Postgres
	password, err := t.openSecret(c.Password)
	if err != nil {
		return err
	}

	s := &dbSession{t: t, port: c.Port}
	cfg, err := s.postgresConfig(c, password)
	if err != nil {
		return err
	}
	defer s.close() // also stops the driver's background work

	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return postgresError(err)
	}
	defer func() {
		conn.Close(ctx)
		s.close()
		<-conn.CleanupDone()
	}()

	sent := t.Trace.endLogin()
	query := "SELECT 1"
	if c.Role != "" {
		query = postgresRoleQuery + ";" + postgresLagQuery + ";" + postgresTimelineQuery
	}

	results, err := conn.Exec(ctx, query).ReadAll()
	var refused *pgconn.PgError // only a later query failed, and the connection is still usable
	if err != nil && (c.Role == "" || len(results) == 0 || results[0].Err != nil || !errors.As(err, &refused) || conn.IsClosed()) {
		return postgresError(err)
	}

	t.Trace.FirstByte = time.Since(sent)
	if len(results) == 0 || len(results[0].Rows) != 1 {
		return errNotPostgres
	}
	if c.Role == "" {
		return nil
	}

	rows := make([][][]byte, 3)
	for i, r := range results[:min(len(results), len(rows))] {
		if len(r.Rows) == 1 && r.Err == nil {
			rows[i] = r.Rows[0]
		}
	}

	st, err := parsePostgresReplication(rows[0], rows[1], rows[2], err)
	if err != nil {
		return err
	}
	if limit := time.Duration(c.MaxLag); limit != 0 && st.lagKnown && st.lag > limit {
		st.lag = t.recheckPostgresLag(ctx, conn, st.lag)
	}
	return t.checkRole(st, c.Role, c.MaxLag)
}

// recheckPostgresLag gives a replica a moment to replay, and returns its lag after that, or lag if that fails. After an
// idle hour, a replica seems an hour behind until it has replayed the first new transaction.
func (t *Target) recheckPostgresLag(ctx context.Context, conn *pgconn.PgConn, lag time.Duration) time.Duration {
	const moment = 50 * time.Millisecond
	if end, ok := ctx.Deadline(); ok && time.Until(end) < 4*moment {
		return lag
	}

	began := time.Now()
	defer func() { t.Trace.excluded += time.Since(began) }()

	results, err := conn.Exec(ctx, fmt.Sprintf("SELECT pg_sleep(%g);%s", moment.Seconds(), postgresLagQuery)).ReadAll()
	if err != nil || len(results) != 2 || len(results[1].Rows) != 1 || len(results[1].Rows[0]) == 0 {
		return lag
	}

	seconds, err := strconv.ParseFloat(string(results[1].Rows[0][0]), 64)
	if err != nil {
		return lag
	}
	return max(0, time.Duration(seconds*float64(time.Second)))
}

// These queries are sent together, and each runs only if the previous ones succeeded. Any user can read the role. The
// others need pg_monitor, or functions that some PostgreSQL-compatible servers lack.
//
// For a replica, the second returns the lag in seconds, whether it has a WAL receiver, and the receiver's status. The
// lag is zero if everything received has been replayed, because an idle primary sends nothing. The third returns the
// timeline and the system identifier. A replica's control file shows a new timeline only after its next checkpoint.
const (
	postgresRoleQuery = `SELECT pg_is_in_recovery(), current_setting('default_transaction_read_only')`
	postgresLagQuery  = `SELECT CASE
  WHEN pg_is_in_recovery() AND pg_last_wal_replay_lsn() >= pg_last_wal_receive_lsn() THEN 0
  WHEN pg_is_in_recovery() THEN extract(epoch FROM clock_timestamp() - pg_last_xact_replay_timestamp()) END,
 (SELECT count(*) FROM pg_stat_wal_receiver), (SELECT status FROM pg_stat_wal_receiver LIMIT 1)`
	postgresTimelineQuery = `SELECT CASE
  WHEN pg_is_in_recovery() THEN greatest((SELECT received_tli FROM pg_stat_wal_receiver LIMIT 1), (SELECT timeline_id FROM pg_control_checkpoint()))
  ELSE ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int END,
 (SELECT system_identifier FROM pg_control_system())`
)

// parsePostgresReplication interprets the rows of the three queries. lag and term may be nil; queryErr is then the
// reason, if known.
func parsePostgresReplication(role, lag, term [][]byte, queryErr error) (replicationState, error) {
	var s replicationState
	if len(role) != 2 || (lag != nil && len(lag) != 3) || (term != nil && len(term) != 2) {
		return s, errNotPostgres
	}
	if term != nil {
		s.Term, _ = strconv.ParseUint(string(term[0]), 10, 32)
		s.Cluster = clusterID(string(term[1]))
	}

	if string(role[0]) != "t" {
		s.Role = monitor.RolePrimary
		if string(role[1]) != "off" {
			s.Role, s.reason = "", "is read-only (default_transaction_read_only)"
		}
		return s, nil
	}

	s.Role = monitor.RoleReplica
	if lag == nil {
		s.reason = "the server does not report it"
		if queryErr != nil {
			s.reason = postgresError(queryErr).Error()
		}
		return s, nil
	}

	seconds, err := strconv.ParseFloat(string(lag[0]), 64)
	switch {
	case string(lag[1]) == "0":
		s.reason = "it receives nothing from a primary"
	case lag[2] == nil:
		s.reason = "the user may not read pg_stat_wal_receiver; grant it pg_monitor"
	case string(lag[2]) != "streaming":
		s.reason = "it is not streaming from a primary"
	case err != nil:
		s.reason = "it has not replayed a transaction yet"
	default:
		s.lagKnown, s.lag = true, max(0, time.Duration(seconds*float64(time.Second)))
	}

	return s, nil
}

// postgresBaseConfig returns a driver configuration to copy and fill in. The driver always reads the environment
// (PGHOST and so on) to build one, but none of those values is kept.
var postgresBaseConfig = sync.OnceValues(func() (*pgconn.Config, error) {
	return pgconn.ParseConfig("host=blank port=5432 user=blank password=blank sslmode=disable target_session_attrs=any")
})

// postgresConfig returns the driver configuration for a probe that connects through s.
func (s *dbSession) postgresConfig(c *monitor.DatabaseCheck, password string) (*pgconn.Config, error) {
	blank, err := postgresBaseConfig()
	if err != nil {
		return nil, notSent("not probed: a PostgreSQL environment variable (PG*) on this node has an unusable value; unset the PG variables")
	}

	cfg := blank.Copy()
	cfg.Host, cfg.Port = s.t.Check.Host, uint16(s.t.port(c.Port))
	cfg.User = c.User
	cfg.Password = password
	cfg.Database = c.Database
	cfg.TLSConfig = s.t.databaseTLSConfig(c.TLS, c.SNI)
	cfg.SSLNegotiation = "postgres"
	cfg.SSLCertMode = "allow"
	cfg.RuntimeParams = nil
	cfg.Fallbacks = nil
	cfg.ConnectTimeout = 0
	cfg.ValidateConnect, cfg.AfterConnect = nil, nil
	cfg.MinProtocolVersion = "3.0"
	cfg.MaxProtocolVersion = "3.0"
	cfg.ChannelBinding = "prefer"
	cfg.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		return pgproto3.NewFrontend(&postgresFilter{r: bufio.NewReader(r)}, w)
	}
	cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	cfg.DialFunc = s.dial
	cfg.AfterNetConnect = func(ctx context.Context, _ *pgconn.Config, conn net.Conn) (net.Conn, error) {
		if secure, ok := conn.(*tls.Conn); ok { // the driver would leave the handshake to its first write
			return conn, s.t.timeHandshake(ctx, secure)
		}
		return conn, nil
	}
	cfg.RequireAuth = ""
	if c.TLS != monitor.TLSVerify { // or a man in the middle could ask for the password
		cfg.RequireAuth = "!password"
	}

	return cfg, nil
}

const notPostgresText = "not a PostgreSQL response"

var sqlStatePattern = regexp.MustCompile(`^[0-9A-Z]{5}$`)

// postgresError translates a driver error, or a server error by its SQLSTATE code. It does not quote the server's
// message.
func postgresError(err error) error {
	var e *pgconn.PgError
	if !errors.As(err, &e) {
		switch text := err.Error(); {
		case errors.Is(err, errSessionLimit):
			return errSessionLimit
		case strings.Contains(text, "server refused TLS connection"):
			return errNoTLS
		case strings.Contains(text, "require_auth"):
			return fail(monitor.CauseTLS, 0, "the server asks for the password in clear text, which requires tls: verify in the monitor")
		}
		return sanitizeError(err, monitor.CauseProtocol, notPostgresText)
	}

	switch e.Code {
	case "28P01":
		return fail(monitor.CauseContent, 0, "login failed: wrong user or password")
	case "28000":
		return fail(monitor.CauseContent, 0, "the server's pg_hba.conf has no entry for this node, user and database, or requires TLS or a client certificate")
	case "3D000":
		return fail(monitor.CauseContent, 0, "there is no such database")
	case "53300":
		return fail(monitor.CauseContent, 0, "the server has no connection left (too many clients)")
	case "57P01", "57P02":
		return fail(monitor.CauseContent, 0, "the server is shutting down")
	case "57P03":
		return fail(monitor.CauseContent, 0, "the server is not accepting connections: it is starting up or shutting down")
	case "57014":
		return fail(monitor.CauseContent, 0, "the server cancelled the query")
	case "42501":
		return fail(monitor.CauseContent, 0, "permission denied; grant the user pg_monitor, PostgreSQL's monitoring role")
	}

	if sqlStatePattern.MatchString(e.Code) {
		return fail(monitor.CauseContent, 0, "the server returned error %s", e.Code)
	}
	return errNotPostgres
}

const (
	maxPostgresMessage  = 64 << 10
	maxPostgresMessages = 1000 // a probe needs about 40
	// maxSCRAMIterations bounds a computation that no timeout can interrupt. PostgreSQL's default is 4096.
	maxSCRAMIterations = 1_000_000
)

var errNotPostgres = fail(monitor.CauseProtocol, 0, "%s", notPostgresText)

// postgresFilter passes a server's messages to the driver, above TLS, and limits the work that they can cause.
type postgresFilter struct {
	r          io.Reader
	messages   int
	challenged bool
	unread     []byte // the unread part of the current message
	err        error
}

// Read passes on the server's messages after readMessage has accepted them.
func (f *postgresFilter) Read(b []byte) (int, error) {
	if len(f.unread) == 0 && f.err == nil {
		f.unread, f.err = f.readMessage()
	}
	if f.err != nil {
		return 0, f.err
	}
	n := copy(b, f.unread)
	f.unread = f.unread[n:]
	return n, nil
}

// readMessage reads one message and enforces the limits on size, count and SCRAM iterations.
func (f *postgresFilter) readMessage() ([]byte, error) {
	message := make([]byte, 5)
	if _, err := io.ReadFull(f.r, message); err != nil {
		return nil, err
	}

	size := binary.BigEndian.Uint32(message[1:]) - 4
	f.messages++
	if size > maxPostgresMessage || f.messages > maxPostgresMessages {
		return nil, errNotPostgres
	}

	message = append(message, make([]byte, size)...)
	body := message[5:]
	if _, err := io.ReadFull(f.r, body); err != nil {
		return nil, err
	}

	if message[0] == 'R' && bytes.HasPrefix(body, []byte{0, 0, 0, 11}) { // AuthenticationSASLContinue
		_, count, _ := bytes.Cut(body, []byte(",i="))
		n, err := strconv.Atoi(string(count))
		if err != nil || f.challenged {
			return nil, errNotPostgres
		}

		f.challenged = true
		if n > maxSCRAMIterations {
			return nil, fail(monitor.CauseProtocol, 0, "the server asks for over %d SCRAM iterations; lower scram_iterations and set the password again", maxSCRAMIterations)
		}
	}

	return message, nil
}

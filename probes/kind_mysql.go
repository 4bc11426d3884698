package probes

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probeMySQL logs in to MySQL or MariaDB and asks for its role.
func probeMySQL(ctx context.Context, t *Target) error {
	c := t.Check.Monitor.MySQL
	password, err := t.openSecret(c.Password)
	if err != nil {
		return err
	}

	s := &dbSession{t: t, port: c.Port}
	cfg := mysql.NewConfig()
	cfg.User = c.User
	cfg.Passwd = password
	cfg.DBName = c.Database
	filter := &mysqlFilter{t: t, password: password}
	if c.TLS != monitor.TLSDisable {
		filter.startTLS = func(conn net.Conn) (net.Conn, error) {
			return t.handshake(ctx, conn, t.serverName(c.SNI, ""), c.TLS == monitor.TLSVerify)
		}
	}

	cfg.Net, cfg.Addr = "tcp", "probe"
	cfg.DialFunc = func(ctx context.Context, network, addr string) (_ net.Conn, err error) {
		filter.Conn, err = s.dial(ctx, network, addr)
		return filter, err
	}
	cfg.Logger = &mysql.NopLogger{} // the driver would log the server's data

	connector, err := mysql.NewConnector(cfg)
	if err != nil {
		return notSent("not probed: the driver rejects the monitor's connection settings")
	}
	defer s.close()

	conn, err := connector.Connect(ctx)
	if err != nil {
		return mysqlError(cmp.Or(filter.err, err))
	}
	defer conn.Close()

	sent := t.Trace.endLogin()
	if c.Role == "" {
		_, err := mysqlRows(ctx, conn, "SELECT 1")
		t.Trace.FirstByte = time.Since(sent)
		return cmp.Or(filter.err, err)
	}

	st, err := t.mysqlReplication(ctx, conn, c.Role)
	if err != nil {
		return cmp.Or(filter.err, err)
	}

	t.Trace.FirstByte = time.Since(sent)
	return t.checkRole(st, c.Role, c.MaxLag)
}

// maxMySQLRows is the most replication channels that MySQL allows. No other result is as long.
const maxMySQLRows = 256

// mysqlRows runs a query and returns each row as a map from lower-case column name to value.
func mysqlRows(ctx context.Context, conn driver.Conn, query string) ([]map[string]string, error) {
	rows, err := conn.(driver.QueryerContext).QueryContext(ctx, query, nil)
	if err != nil {
		return nil, mysqlError(err)
	}
	defer rows.Close()

	var list []map[string]string
	var names []string
	for _, name := range rows.Columns() {
		names = append(names, strings.ToLower(name))
	}

	values := make([]driver.Value, len(names))
	for {
		if err := rows.Next(values); errors.Is(err, io.EOF) {
			return list, nil
		} else if err != nil {
			return nil, mysqlError(err)
		}

		if len(list) == maxMySQLRows {
			return nil, errNotMySQL
		}

		row := map[string]string{}
		for i, name := range names {
			switch v := values[i].(type) {
			case nil:
			case []byte:
				row[name] = string(v)
			default:
				row[name] = fmt.Sprint(v)
			}
		}
		list = append(list, row)
	}
}

const (
	notMySQLText     = "not a MySQL response"
	missingGrantText = "the user may not read the replication status; grant it " + monitor.ReplicationGrant
)

const hostBlockedText = "the server has blocked this node's address after too many broken handshakes " +
	"(error 1129), which probes cause with a tcp monitor or the wrong TLS settings; correct those, then run FLUSH HOSTS (MariaDB) or mysqladmin flush-hosts at the server"

// mysqlServerError is an error response from a MySQL server, with its number and our own message.
type mysqlServerError struct {
	error
	number uint16
}

func (e *mysqlServerError) Unwrap() error { return e.error }

// hasMySQLErrorNumber reports whether err is a server's error response with the given number.
func hasMySQLErrorNumber(err error, number uint16) bool {
	var e *mysqlServerError
	return errors.As(err, &e) && e.number == number
}

// mysqlError translates a driver error, or a server error by its number. It does not quote the server's message.
func mysqlError(err error) error {
	var e *mysql.MySQLError
	switch {
	case errors.As(err, &e):
	case errors.Is(err, errSessionLimit):
		return errSessionLimit
	case errors.Is(err, mysql.ErrNoTLS):
		return errNoTLS
	case errors.Is(err, mysql.ErrCleartextPassword), errors.Is(err, mysql.ErrOldPassword), errors.Is(err, mysql.ErrUnknownPlugin):
		return fail(monitor.CauseContent, 0, "the server requires an unsafe or unknown authentication method")
	case errors.Is(err, mysql.ErrInvalidConn), errors.Is(err, driver.ErrBadConn):
		return fail(monitor.CauseReset, 0, "connection closed before the end of the response")
	default:
		return sanitizeError(err, monitor.CauseProtocol, notMySQLText)
	}

	text := fmt.Sprintf("the server returned error %d", e.Number)
	switch e.Number {
	case 1040, 1203:
		text = "the server has no connection left (too many connections)"
	case 1044:
		text = "the user may not use the database; grant access, or remove database"
	case 1045, 1698:
		text = "login failed: wrong user or password, or the user may not connect from this node or without TLS"
	case 9001, 9002, 9004:
		text = "ProxySQL cannot reach any backend"
	case 1049:
		text = "there is no such database"
	case 1053:
		text = "the server is shutting down"
	case health.HostBlocked:
		text = hostBlockedText
	case 1130:
		text = "the server rejects this node's address"
	case mysqlAccessDenied:
		text = missingGrantText
	}

	return &mysqlServerError{fail(monitor.CauseContent, e.Number, "%s", text), e.Number}
}

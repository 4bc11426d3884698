package probes

import (
	"context"
	"database/sql/driver"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// mysqlStanding asks for the role. Who replicates is a replica, whatever read_only says: MariaDB's replicas take writes by default.
// The exception is the writable half of a pair that replicates both ways.
func (t *Target) mysqlStanding(ctx context.Context, conn driver.Conn, role string) (standing, error) {
	var s standing
	is, err := mysqlShow(ctx, conn, mysqlSelf)
	if err != nil {
		return s, err
	}
	if is["version"] == "" {
		return s, errNotMySQL
	}
	if is["wsrep_on"] == "ON" { // a member that its cluster has left behind lets users in, and refuses to read tables
		status, err := mysqlShow(ctx, conn, "SHOW GLOBAL STATUS LIKE 'wsrep_ready'")
		if err != nil {
			return s, err
		}
		if status["wsrep_ready"] != "ON" {
			return s, fail(policy.CauseContent, 0, "the server is not part of its Galera cluster, or has not caught up")
		}
	}
	writes := !mysqlOn(is["read_only"]) && !mysqlOn(is["innodb_read_only"]) // super_read_only sets the first; Aurora's readers have the second alone
	sources, err := mysqlSources(ctx, conn, strings.Contains(is["version"], "MariaDB"))
	denied, rds := isMySQL(err, mysqlDenied), strings.HasPrefix(is["datadir"], "/rdsdbdata/")
	switch {
	case !writes && (is["aurora_version"] != "" || denied && rds): // Aurora's readers share its storage; RDS for MariaDB lets nobody ask
		s.Role, s.why = policy.RoleReplica, "the service does not report it"
		return s, nil
	case denied && (rds || role == policy.RolePrimary):
	case err != nil:
		return s, err
	}
	if is["group_replication_group_name"] != "" {
		member, err := mysqlGroupMember(ctx, conn, writes || len(sources) > 0)
		if err != nil {
			return s, err
		}
		if member && !writes && len(sources) == 0 {
			return mysqlSecondary(ctx, conn)
		}
	}
	links := mysqlLinks{id: mysqlID(is["server_id"]), readOnly: !writes}
	var active []uint32
	for _, r := range sources {
		id := mysqlID(r["source_server_id"] + r["master_server_id"])
		counts, running := s.add(r, writes)
		if counts {
			active = append(active, id)
		}
		if running {
			links.running = append(links.running, id)
		}
	}
	if t.prober.activeOfPair(t.Check.ID, links, active) {
		s = standing{}
	}
	switch {
	case s.Role == policy.RoleReplica:
	case writes:
		s.Role = policy.RolePrimary
	default:
		s.why = "is read-only (read_only)"
	}
	return s, nil
}

// mysqlSelf asks a server for what it is.
const mysqlSelf = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'read_only', 'innodb_read_only', 'wsrep_on', 'datadir', 'aurora_version', " +
	"'server_id', 'group_replication_group_name')"

// mysqlOn reports whether a variable is set to anything but off. From MariaDB 12, read_only has several such values.
func mysqlOn(value string) bool {
	return value != "" && value != "0" && !strings.EqualFold(value, "OFF")
}

// mysqlID parses a server_id. Zero means unknown.
func mysqlID(text string) uint32 {
	id, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0
	}
	return uint32(id)
}

// mysqlShow gives what a SHOW answers that has names and values.
func mysqlShow(ctx context.Context, conn driver.Conn, statement string) (map[string]string, error) {
	rows, err := mysqlRows(ctx, conn, statement)
	is := map[string]string{}
	for _, r := range rows {
		is[strings.ToLower(r["variable_name"])] = r["value"]
	}
	return is, err
}

// add takes a source of a server's into account. It reports whether the source makes the server a replica, and
// whether replication from it is running.
func (s *standing) add(source map[string]string, writes bool) (counts, running bool) {
	state := func(thread string) string {
		return source["replica_"+thread+"_running"] + source["slave_"+thread+"_running"]
	}
	io, sql := state("io"), state("sql")
	failed := source["last_sql_errno"] != "" && source["last_sql_errno"] != "0"
	if writes && io == "No" && sql == "No" && !failed {
		return false, false // somebody has stopped it and opened the server for writes: it is promoted, and has its source in its memory still
	}
	s.Role = policy.RoleReplica
	seconds, err := strconv.Atoi(source["seconds_behind_source"] + source["seconds_behind_master"])
	switch {
	case s.why != "": // by another source
	case io != "Yes" || sql != "Yes":
		s.why = "its replication is not running"
		s.stopped = fail(policy.CauseRole, 0, "%s", s.why)
	case err != nil:
		s.why = "the server does not report it"
	default:
		s.lag = max(s.lag, time.Duration(seconds)*time.Second)
	}
	s.lagKnown = s.why == ""
	return true, io == "Yes" && sql == "Yes"
}

// mysqlSources lists what a server replicates from: named connections of MariaDB's too, which the plain statements leave out.
func mysqlSources(ctx context.Context, conn driver.Conn, maria bool) (rows []map[string]string, err error) {
	statements := []string{"SHOW REPLICA STATUS", "SHOW SLAVE STATUS"} // MySQL from 8.0.22, and before
	if maria {
		statements = []string{"SHOW ALL REPLICAS STATUS", "SHOW ALL SLAVES STATUS"} // MariaDB from 10.5, and before
	}
	for _, statement := range statements {
		if rows, err = mysqlRows(ctx, conn, statement); !isMySQL(err, mysqlUnknown) {
			break
		}
	}
	list := rows[:0]
	for _, r := range rows {
		if !strings.HasPrefix(r["channel_name"], "group_replication_") { // with it a member of a group once caught up
			list = append(list, r)
		}
	}
	return list, err
}

// Numbers of errors of MySQL's.
const (
	mysqlUnknown = 1064 // the server does not know the statement
	mysqlDenied  = 1227
)

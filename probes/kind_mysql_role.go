package probes

import (
	"context"
	"database/sql/driver"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// mysqlReplication queries a server's role and lag. A server that replicates counts as a replica regardless of
// read_only, because MariaDB's replicas accept writes by default. The exception is the writable half of a pair that
// replicates both ways. A writable replica also keeps its role for a few seconds after its replication has stopped.
func (t *Target) mysqlReplication(ctx context.Context, conn driver.Conn, role string) (replicationState, error) {
	var s replicationState
	vars, err := mysqlShow(ctx, conn, mysqlVariablesQuery)
	if err != nil {
		return s, err
	}
	if vars["version"] == "" {
		return s, errNotMySQL
	}

	primary := policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: vars["wsrep_on"] == "ON"}
	if primary.MultiPrimary {
		if primary, err = galeraStatus(ctx, conn, vars); err != nil {
			return s, err
		}
	}

	writable := !mysqlOn(vars["read_only"]) && !mysqlOn(vars["innodb_read_only"]) // super_read_only sets the first; Aurora's readers set only the second
	sources, err := mysqlSources(ctx, conn, strings.Contains(vars["version"], "MariaDB"))
	denied := hasMySQLErrorNumber(err, mysqlAccessDenied)
	rds := strings.HasPrefix(vars["datadir"], "/rdsdbdata/")
	switch {
	case !writable && (vars["aurora_version"] != "" || (denied && rds)): // Aurora's readers share storage; RDS for MariaDB denies the query
		s.Role, s.reason = monitor.RoleReplica, "the service does not report it"
		return s, nil
	case denied && (rds || role == monitor.RolePrimary):
	case err != nil:
		return s, err
	}

	if vars["group_replication_group_name"] != "" {
		member, err := isMySQLGroupMember(ctx, conn, writable || len(sources) > 0)
		if err != nil {
			return s, err
		}
		if member && !writable && len(sources) == 0 {
			return mysqlSecondaryState(ctx, conn)
		}
	}

	links := mysqlLinks{id: parseMySQLServerID(vars["server_id"]), readOnly: !writable}
	var active []uint32
	for _, r := range sources {
		id := parseMySQLServerID(r["source_server_id"] + r["master_server_id"])
		counts, running := s.addMySQLSource(r, writable)
		if counts {
			active = append(active, id)
		}
		if running {
			links.running = append(links.running, id)
		}
	}

	if t.prober.isActiveOfPair(t.Check.ID, links, active) {
		s = replicationState{}
	}

	found := mysqlFinding{writable: writable, hasSource: len(active) > 0, replica: s.Role == monitor.RoleReplica}
	if t.prober.mayBeRepointing(t.Check.ID, found) {
		s.Role = monitor.RoleReplica
		s.reason = "its replication has just stopped, and it counts as the primary if that lasts"
		s.stopped = fail(monitor.CauseRole, 0, "%s", s.reason)
	}

	switch {
	case s.Role == monitor.RoleReplica:
	case writable && denied && !rds && !primary.MultiPrimary:
		s.ReplicationStatus = primary
		s.Assumed = true
		s.reason = "assumed, because " + missingGrantText
	case writable && primary.Donor:
		s.ReplicationStatus = primary
		s.reason = "a donor, or not synced"
	case writable:
		s.ReplicationStatus = primary
	default:
		s.reason = "is read-only (read_only)"
	}
	return s, nil
}

const galeraStatusQuery = "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready', 'wsrep_local_state', 'wsrep_cluster_size', 'wsrep_cluster_state_uuid')"

// galeraSynced is the wsrep_local_state of a member that is neither a donor nor catching up.
const galeraSynced = "4"

// galeraStatus returns the replication status of a Galera member with the given variables. It fails for a member that
// accepts logins but refuses to read tables.
//
// The Cluster of a member that is alone is 0, because one that was bootstrapped beside its running cluster keeps that
// cluster's UUID.
func galeraStatus(ctx context.Context, conn driver.Conn, vars map[string]string) (policy.ReplicationStatus, error) {
	member := policy.ReplicationStatus{Role: monitor.RolePrimary, MultiPrimary: true}
	status, err := mysqlShow(ctx, conn, galeraStatusQuery)
	switch {
	case err != nil:
		return member, err
	case status["wsrep_ready"] != "ON":
		return member, fail(monitor.CauseContent, health.GaleraNotReady, "the server is not part of its Galera cluster, or has not caught up")
	case strings.HasPrefix(vars["wsrep_reject_queries"], "ALL"): // or ALL_KILL
		return member, fail(monitor.CauseContent, health.GaleraRejecting, "wsrep_reject_queries makes the server reject all queries")
	}

	member.Donor = status["wsrep_local_state"] != galeraSynced
	if status["wsrep_cluster_size"] != "1" {
		member.Cluster = clusterID(status["wsrep_cluster_state_uuid"])
	}
	return member, nil
}

// mysqlVariablesQuery reads the variables that determine a server's flavour and role.
const mysqlVariablesQuery = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'read_only', 'innodb_read_only', 'wsrep_on', 'datadir', 'aurora_version', " +
	"'wsrep_reject_queries', 'server_id', 'group_replication_group_name')"

// mysqlOn reports whether a variable is set to anything but off. From MariaDB 12, read_only has several such values.
func mysqlOn(value string) bool {
	return value != "" && value != "0" && !strings.EqualFold(value, "OFF")
}

// parseMySQLServerID parses a server_id. Zero means unknown.
func parseMySQLServerID(text string) uint32 {
	id, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0
	}
	return uint32(id)
}

// mysqlShow runs a SHOW statement that lists names and values, and returns them by lower-case name.
func mysqlShow(ctx context.Context, conn driver.Conn, statement string) (map[string]string, error) {
	rows, err := mysqlRows(ctx, conn, statement)
	values := map[string]string{}
	for _, r := range rows {
		values[strings.ToLower(r["variable_name"])] = r["value"]
	}
	return values, err
}

// addMySQLSource merges one replication source's status row into s. It reports whether the source makes the server a
// replica, and whether replication from it is running.
func (s *replicationState) addMySQLSource(source map[string]string, writable bool) (counts, running bool) {
	state := func(thread string) string {
		return source["replica_"+thread+"_running"] + source["slave_"+thread+"_running"]
	}
	io, sql := state("io"), state("sql")
	failed := source["last_sql_errno"] != "" && source["last_sql_errno"] != "0"
	if writable && io == "No" && sql == "No" && !failed {
		return false, false // promoted: stopped and made writable, though the source is still configured
	}

	s.Role = monitor.RoleReplica
	seconds, err := strconv.Atoi(source["seconds_behind_source"] + source["seconds_behind_master"])
	switch {
	case s.reason != "": // another source has set it
	case io != "Yes" || sql != "Yes":
		s.reason = "its replication is not running"
		s.stopped = fail(monitor.CauseRole, 0, "%s", s.reason)
	case err != nil:
		s.reason = "the server does not report it"
	default:
		s.lag = max(s.lag, time.Duration(seconds)*time.Second)
	}

	s.lagKnown = s.reason == ""
	return true, io == "Yes" && sql == "Yes"
}

// mysqlSources returns a server's replication sources. It includes MariaDB's named connections, which the plain
// statements omit.
func mysqlSources(ctx context.Context, conn driver.Conn, maria bool) (rows []map[string]string, err error) {
	statements := []string{"SHOW REPLICA STATUS", "SHOW SLAVE STATUS"} // MySQL from 8.0.22, and before
	if maria {
		statements = []string{"SHOW ALL REPLICAS STATUS", "SHOW ALL SLAVES STATUS"} // MariaDB from 10.5, and before
	}

	for _, statement := range statements {
		if rows, err = mysqlRows(ctx, conn, statement); !hasMySQLErrorNumber(err, mysqlSyntaxError) {
			break
		}
	}

	list := rows[:0]
	for _, r := range rows {
		if !strings.HasPrefix(r["channel_name"], "group_replication_") { // Group Replication's own channels, such as for recovery
			list = append(list, r)
		}
	}
	return list, err
}

// MySQL error numbers.
const (
	mysqlSyntaxError  = 1064 // the server does not know the statement
	mysqlAccessDenied = 1227
)

// Statements for MySQL's Group Replication. The first needs no privilege, and fails with mysqlFunctionRefused
// unless the member is online and reaches a majority. The others need SELECT on their tables.
const (
	mysqlGroupOnlineQuery = "SELECT group_replication_get_communication_protocol()"
	mysqlGroupStateQuery  = "SELECT MEMBER_STATE AS state FROM performance_schema.replication_group_members WHERE MEMBER_ID IN (@@server_uuid, '')"
	mysqlGroupLagQuery    = "SELECT COALESCE(MAX(TIMESTAMPDIFF(MICROSECOND, APPLYING_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP, NOW(6))), 0) AS micros " +
		"FROM performance_schema.replication_applier_status_by_worker WHERE CHANNEL_NAME = 'group_replication_applier' AND APPLYING_TRANSACTION <> ''"

	mysqlFunctionRefused = 1123
)

// isMySQLGroupMember reports whether a server that has a group's name configured is an online member of it. It fails for a
// member that is recovering, expelled or cut off, because such a server has old data and cannot commit.
func isMySQLGroupMember(ctx context.Context, conn driver.Conn, standalone bool) (bool, error) {
	_, err := mysqlRows(ctx, conn, mysqlGroupOnlineQuery)
	if !hasMySQLErrorNumber(err, mysqlFunctionRefused) {
		return err == nil, unlessServerError(err) // MySQL before 8.0.16 cannot tell
	}

	if standalone { // it may never have joined
		rows, err := mysqlRows(ctx, conn, mysqlGroupStateQuery)
		if (err == nil && (len(rows) == 0 || rows[0]["state"] == "OFFLINE")) || unlessServerError(err) != nil {
			return false, err
		}
	}
	return false, fail(monitor.CauseContent, 0, "the server is not an online member of its replication group, or cannot reach a majority")
}

// mysqlSecondaryState returns the replication state of a group's secondary. Its lag is the age of the oldest
// transaction being applied.
func mysqlSecondaryState(ctx context.Context, conn driver.Conn) (replicationState, error) {
	s := replicationState{Role: monitor.RoleReplica}
	s.reason = "grant the user SELECT on performance_schema.replication_applier_status_by_worker"
	rows, err := mysqlRows(ctx, conn, mysqlGroupLagQuery)
	if err != nil || len(rows) != 1 {
		return s, unlessServerError(err)
	}
	if micros, err := strconv.ParseInt(rows[0]["micros"], 10, 54); err == nil {
		s.reason = ""
		s.lagKnown = true
		s.lag = max(0, time.Duration(micros)*time.Microsecond)
	}
	return s, nil
}

// unlessServerError returns err, or nil if the server only refused a statement.
func unlessServerError(err error) error {
	if _, ok := errors.AsType[*mysqlServerError](err); ok {
		return nil
	}
	return err
}

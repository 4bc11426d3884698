package probes

import (
	"context"
	"database/sql/driver"
	"errors"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/policy"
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
		if err == nil && (len(rows) == 0 || rows[0]["state"] == "OFFLINE") || unlessServerError(err) != nil {
			return false, err
		}
	}
	return false, fail(policy.CauseContent, 0, "the server is not an online member of its replication group, or cannot reach a majority")
}

// mysqlSecondaryState returns the replication state of a group's secondary. Its lag is the age of the oldest
// transaction being applied.
func mysqlSecondaryState(ctx context.Context, conn driver.Conn) (replicationState, error) {
	s := replicationState{Standing: policy.Standing{Role: policy.RoleReplica}}
	s.reason = "grant the user SELECT on performance_schema.replication_applier_status_by_worker"
	rows, err := mysqlRows(ctx, conn, mysqlGroupLagQuery)
	if err != nil || len(rows) != 1 {
		return s, unlessServerError(err)
	}
	if micros, err := strconv.ParseInt(rows[0]["micros"], 10, 54); err == nil {
		s.reason, s.lagKnown, s.lag = "", true, max(0, time.Duration(micros)*time.Microsecond)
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

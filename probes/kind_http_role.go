package probes

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// detectHTTPRole finds a database's role from the HTTP agent beside it. Patroni reports the role in its response body,
// whatever the status code. For other agents, the status codes of the two paths decide.
func (t *Target) detectHTTPRole(ctx context.Context, scheme string, c *monitor.HTTPCheck) error {
	accepted, first, body, err := t.getRolePath(ctx, scheme, c, c.Roles.Primary)
	if err != nil {
		return err
	}

	agent, ok := parsePatroniStatus(body)
	switch {
	case ok && agent.State != "running":
		return fail(monitor.CauseContent, 0, "Patroni says that PostgreSQL is not running")
	case ok && agent.isPrimary():
		s := agent.replication()
		s.Decided = accepted
		return t.checkRole(s, monitor.RoleObserve, 0)
	case !ok && accepted:
		return t.checkRole(replicationState{Role: monitor.RolePrimary}, monitor.RoleObserve, 0)
	}

	accepted, second, _, err := t.getRolePath(ctx, scheme, c, c.Roles.Replica)
	if err != nil {
		return err
	}
	if !ok && !accepted {
		return fail(monitor.CauseStatus, uint16(second), "got HTTP status %d from %s and %d from %s, so the server is neither primary nor replica", first, c.Roles.Primary, second, c.Roles.Replica)
	}

	s := replicationState{Role: monitor.RoleReplica}
	if ok {
		s = agent.replication()
	}

	switch {
	case accepted:
	case truthy(agent.Tags.NoLoadBalance):
		s.Hidden = true
		s.reason = "it has the tag noloadbalance"
	case asksForSynchronous(c.Roles.Replica) && !agent.Synchronous && !agent.Quorum:
		s.Hidden = true // the readers want current data, which the primary has
		s.reason = "it is not a synchronous standby"
	}

	err = t.checkRole(s, monitor.RoleObserve, 0)
	t.Trace.Standing.Lagging = !accepted // the replica path applies its own lag limit
	return err
}

// asksForSynchronous reports whether target is one of Patroni's paths that no asynchronous standby passes.
func asksForSynchronous(target string) bool {
	target, _, _ = strings.Cut(target, "?")
	return slices.Contains([]string{"sync", "synchronous", "read-only-sync", "quorum", "read-only-quorum"}, path.Base(target))
}

// getRolePath requests a role's path. It reports whether the monitor accepts the status code, and returns the status
// and body.
func (t *Target) getRolePath(ctx context.Context, scheme string, c *monitor.HTTPCheck, path string) (accepted bool, status int, body []byte, err error) {
	h, err := t.firstHop(scheme, c, path)
	if err != nil {
		return false, 0, nil, err
	}

	err = t.roundTrip(ctx, h, c, func(resp *http.Response) (err error) {
		accepted, status = hasExpectedStatus(resp, c), resp.StatusCode
		if body, err = readBody(resp); !bytes.HasPrefix(body, []byte("{")) && len(body) > 0 {
			return nil // not Patroni, so only the status counts
		}
		return err
	})
	return accepted, status, body, err
}

// patroniStatus is the state of a PostgreSQL server, as Patroni's REST API returns it at every health check path.
type patroniStatus struct {
	State       string `json:"state"`
	Role        string `json:"role"`
	Timeline    uint64 `json:"timeline"`
	System      string `json:"database_system_identifier"`
	Replication string `json:"replication_state"` // from Patroni 3.1
	Synchronous bool   `json:"sync_standby"`
	Quorum      bool   `json:"quorum_standby"`
	XLog        struct {
		Received uint64 `json:"received_location"`
		Replayed uint64 `json:"replayed_location"`
	} `json:"xlog"`
	Tags struct {
		NoLoadBalance any `json:"noloadbalance"`
	} `json:"tags"`
}

// Patroni's role names, grouped into primary and replica roles.
var (
	patroniPrimaryRoles = []string{"master", "primary", "promoted"}
	patroniReplicaRoles = []string{"replica", "standby_leader", "demoted", "uninitialized"}
)

// parsePatroniStatus parses a response body. ok is false if it is not from Patroni.
func parsePatroniStatus(body []byte) (p patroniStatus, ok bool) {
	err := json.Unmarshal(body, &p)
	return p, err == nil && p.State != "" && (p.isPrimary() || slices.Contains(patroniReplicaRoles, p.Role))
}

func (p patroniStatus) isPrimary() bool { return slices.Contains(patroniPrimaryRoles, p.Role) }

// replication converts Patroni's status to a replicationState.
func (p patroniStatus) replication() replicationState {
	s := replicationState{Role: monitor.RolePrimary, Term: p.Timeline, Cluster: clusterID(p.System)}
	if p.isPrimary() {
		return s
	}
	s.Role = monitor.RoleReplica
	if p.Replication == "streaming" && p.XLog.Replayed >= p.XLog.Received {
		s.lagKnown = true
	}
	return s
}

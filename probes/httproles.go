package probes

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// detectHTTPRole finds a database's role from the HTTP agent beside it. Patroni reports the role in its response body,
// whatever the status code. For other agents, the status codes of the two paths decide.
func (t *Target) httpRoles(ctx context.Context, scheme string, c *policy.HTTPCheck) error {
	is, first, body, err := t.claims(ctx, scheme, c, c.Roles.Primary)
	if err != nil {
		return err
	}
	agent, ok := readPatroni(body)
	switch {
	case ok && agent.State != "running":
		return fail(policy.CauseContent, 0, "Patroni says that PostgreSQL is not running")
	case ok && agent.primary():
		s := agent.standing()
		s.Decided = is
		return t.judge(s, policy.RoleObserve, 0)
	case !ok && is:
		return t.judge(standing{Standing: policy.Standing{Role: policy.RolePrimary}}, policy.RoleObserve, 0)
	}
	is, second, _, err := t.claims(ctx, scheme, c, c.Roles.Replica)
	if err != nil {
		return err
	}
	if !ok && !is {
		return fail(policy.CauseStatus, uint16(second), "status %d from %s and %d from %s: neither primary nor replica", first, c.Roles.Primary, second, c.Roles.Replica)
	}
	s := standing{Standing: policy.Standing{Role: policy.RoleReplica}}
	if ok {
		s = agent.standing()
	}
	s.Hidden = ok && !is && truthy(agent.Tags.NoLoadBalance)
	if s.Hidden {
		s.why = "it has the tag noloadbalance"
	}
	err = t.judge(s, policy.RoleObserve, 0)
	t.Trace.Standing.Lagging = !is // the replica path applies its own lag limit
	return err
}

// getRolePath requests a role's path. It reports whether the monitor accepts the status code, and returns the status
// and body.
func (t *Target) claims(ctx context.Context, scheme string, c *policy.HTTPCheck, path string) (is bool, status int, body []byte, err error) {
	h, err := t.firstHop(scheme, c, path)
	if err != nil {
		return false, 0, nil, err
	}
	err = t.visit(ctx, h, c, func(resp *http.Response) (err error) {
		is, status = hasStatus(resp, c), resp.StatusCode
		if body, err = readBody(resp); !bytes.HasPrefix(body, []byte("{")) && len(body) > 0 {
			return nil // not Patroni, so only the status counts
		}
		return err
	})
	return is, status, body, err
}

// patroniStatus is the state of a PostgreSQL server, as Patroni's REST API returns it at every health check path.
type patroni struct {
	State       string `json:"state"`
	Role        string `json:"role"`
	Timeline    uint64 `json:"timeline"`
	System      string `json:"database_system_identifier"`
	Replication string `json:"replication_state"` // from Patroni 3.1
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
	patroniPrimary = []string{"master", "primary", "promoted"}
	patroniReplica = []string{"replica", "standby_leader", "demoted", "uninitialized"}
)

// parsePatroniStatus parses a response body. ok is false if it is not from Patroni.
func readPatroni(body []byte) (p patroni, ok bool) {
	err := json.Unmarshal(body, &p)
	return p, err == nil && p.State != "" && (p.primary() || slices.Contains(patroniReplica, p.Role))
}

func (p patroni) primary() bool { return slices.Contains(patroniPrimary, p.Role) }

// replication converts Patroni's status to a replicationState.
func (p patroni) standing() standing {
	s := standing{Standing: policy.Standing{Role: policy.RolePrimary, Term: p.Timeline, Cluster: clusterOf(p.System)}}
	if p.primary() {
		return s
	}
	s.Role = policy.RoleReplica
	if p.Replication == "streaming" && p.XLog.Replayed >= p.XLog.Received {
		s.lagKnown = true
	}
	return s
}

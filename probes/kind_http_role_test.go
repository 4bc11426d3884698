package probes

import (
	"fmt"
	"io"
	"net/http"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// The mock's bodies and statuses follow Patroni's documentation and version 3.0.2.
func TestHTTPRolesOfPatroni(t *testing.T) {
	const member = `"server_version": 150005, "dcs_last_seen": 1766422113, "database_system_identifier": "7268616322854375442", "patroni": {"version": "3.0.2", "scope": "orders"}`
	const replica = `{"state": "running", "role": "replica", "timeline": 3, "xlog": {"received_location": 67419584, "replayed_location": 67419584, "paused": false}, ` + member
	system := clusterID("7268616322854375442")
	for name, c := range map[string]struct {
		body             string
		primary, replica int // statuses of the paths
		want             policy.ReplicationStatus
		fails            string
	}{
		"leader": {`{"state": "running", "role": "master", "timeline": 3, "xlog": {"location": 67419584}, ` + member + "}", 200, 503,
			policy.ReplicationStatus{Role: monitor.RolePrimary, Decided: true, Term: 3, Cluster: system}, ""},
		"primary without the leader's lock": {`{"state": "running", "role": "primary", "timeline": 2, ` + member + "}", 503, 503,
			policy.ReplicationStatus{Role: monitor.RolePrimary, Term: 2, Cluster: system}, ""},
		"replica": {replica + "}", 503, 200, policy.ReplicationStatus{Role: monitor.RoleReplica, Term: 3, Cluster: system}, ""},
		"leader that is not promoted yet": {replica + "}", 200, 503,
			policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 3, Cluster: system}, ""},
		"replica that lags": {replica + "}", 503, 503, policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Term: 3, Cluster: system}, ""},
		"noloadbalance": {replica + `, "tags": {"noloadbalance": true}}`, 503, 503,
			policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true, Hidden: true, Term: 3, Cluster: system}, ""},
		"stopped":       {`{"state": "stopped", "role": "replica", ` + member + "}", 503, 503, policy.ReplicationStatus{}, "Patroni says that PostgreSQL is not running"},
		"plain primary": {"yes", 200, 503, policy.ReplicationStatus{Role: monitor.RolePrimary}, ""},
		"plain replica": {"{}", 404, 200, policy.ReplicationStatus{Role: monitor.RoleReplica}, ""},
		"plain neither": {"", 503, 404, policy.ReplicationStatus{}, "got HTTP status 503 from /primary and 404 from /replica?lag=16MB, so the server is neither primary nor replica"},
	} {
		t.Run(name, func(t *testing.T) {
			at := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
				switch r.RequestURI {
				case "/primary":
					w.WriteHeader(c.primary)
				case "/replica?lag=16MB":
					w.WriteHeader(c.replica)
				}
				_, _ = io.WriteString(w, c.body)
			})

			s := probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: "/replica?lag=16MB"}}}))
			if c.fails != "" {
				wantError(t, s, c.fails)
				return
			}
			wantReplication(t, s, c.want)
		})
	}
}

// From Patroni 3.1, a replica reports whether it is streaming, so its lag is known.
func TestHTTPRolesLag(t *testing.T) {
	for state, want := range map[string]units.Duration{"streaming": 0, "in archive recovery": policy.LagUnknown} {
		at := serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprintf(w, `{"state": "running", "role": "replica", "replication_state": %q, "xlog": {"received_location": 5, "replayed_location": 5}}`, state)
		})
		s := probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: "/replica"}}}))
		wantReplication(t, s, policy.ReplicationStatus{Role: monitor.RoleReplica, Lagging: true})
		if s.Lag != want {
			t.Errorf("%s: lag %v, want %v", state, s.Lag, want)
		}
	}
}

func TestAsynchronousStandbyComesAfterThePrimary(t *testing.T) {
	for _, c := range []struct {
		path                string
		synchronous, hidden bool
	}{
		{path: "/sync", hidden: true}, {path: "/synchronous?lag=1MB", hidden: true}, {path: "/read-only-quorum", hidden: true},
		{path: "/sync?lag=1MB", synchronous: true}, {path: "/async"}, {path: "/replica"},
	} {
		at := serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprintf(w, `{"state": "running", "role": "replica", "sync_standby": %v}`, c.synchronous)
		})

		s := probeOnce(t, newTarget(t, at, monitor.Monitor{HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: c.path}}}))
		if !s.OK || s.Standing.Hidden != c.hidden {
			t.Errorf("%+v: got %+v", c, s)
		}
	}
}

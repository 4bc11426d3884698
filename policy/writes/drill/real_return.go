package drill

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// maxNamedDatabases limits the warnings about the databases under one drain.
const maxNamedDatabases = 10

// LiftWarnings returns what to check before a control is lifted, if a real run created it. Passing probes do not show that
// the old site has current data.
func LiftWarnings(s *policy.State, c *policy.Control) []string {
	r := FailoverOf(s, c.ID)
	if r == nil {
		return nil
	}

	var databases []string
	for pool, e := range s.CoveredEndpoints(c.Selection()) {
		if problem := databaseProblem(s, pool, e); problem != "" {
			databases = append(databases, fmt.Sprintf("database %s of pool %s %s", e.Name, pool.Name, problem))
		}
	}
	if more := len(databases) - maxNamedDatabases; more > 0 {
		databases = append(databases[:maxNamedDatabases], fmt.Sprintf("%d more are in meridian get primaries", more))
	}

	stale := fmt.Sprintf("failover %s (%s) drained %s, so its data may be stale. Return its clients only once it has current data", r.ID, r.Plan.Name, c.Target)
	return append([]string{stale}, databases...)
}

// databaseProblem says what speaks against returning clients to a database server, or returns "".
func databaseProblem(s *policy.State, pool *policy.Pool, e *policy.Endpoint) string {
	primary := s.Primaries.Ref(pool.Name)
	if primary == nil || (primary.MultiPrimary && len(primary.Rivals) == 0) {
		return ""
	}

	switch st := s.ReplicationStatusOf(pool, e); {
	case st == nil || st.Role == "":
		return "is down, and may come back as a primary"
	case st.Role == monitor.RolePrimary && primary.Endpoint != e.Name:
		return "claims to be a primary, although " + primary.Endpoint + " is the primary; stop it, and rebuild it as a replica"
	case st.Role == monitor.RolePrimary:
		return "claims to be the primary, and gets the writers"
	case st.Lagging:
		return "lags behind its primary, or does not replicate"
	}
	return ""
}

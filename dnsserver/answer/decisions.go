package answer

import "github.com/meridian-gtm/meridian/policy/answers/snapshot"

// Pick is a service's steering decision for one query: the answer set that it chose.
type Pick struct {
	Service *snapshot.Service
	At      int32 // index into Snapshot.Services
	Set     int32 // index into Service.Sets; -1 if the service had no answer
}

// picks holds the steering decisions along one CNAME chain.
type picks struct {
	n    int
	list [maxChain + 1]Pick // decide writes list[n]; commit makes it count
}

// commit adds the last decision to the list.
func (p *picks) commit() { p.n = min(p.n+1, maxChain) }

// Picks returns the steering decisions for the last query, in order. The result is valid until the next query.
func (r *Responder) Picks() []Pick { return r.picks.list[:r.picks.n] }

// SteeringInput returns the query type and the client for which Picks were made. It must not be called if there are no picks.
func (r *Responder) SteeringInput() (typ uint16, client snapshot.Query) {
	r.identifyClient()
	return r.q.Type, r.clientQuery
}

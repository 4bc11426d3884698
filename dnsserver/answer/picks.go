package answer

import "github.com/meridian-gtm/meridian/policy/snapshot"

// Pick is what a service decided for a query.
type Pick struct {
	Service *snapshot.Service
	At      int32 // index into Snapshot.Services
	Set     int32 // index into Service.Sets; -1 if the service had no answer
}

// picks are the decisions along one chain of CNAMEs.
type picks struct {
	n    int
	list [maxChain + 1]Pick // decide writes list[n], which counts only once it is kept
}

func (p *picks) keep() { p.n = min(p.n+1, maxChain) }

// Picks lists the services that the last query reached, in order. It is valid until the next query.
func (r *Responder) Picks() []Pick { return r.picks.list[:r.picks.n] }

// Decided gives the type and the client that Picks were made for. Without any picks it must not be called.
func (r *Responder) Decided() (typ uint16, client snapshot.Query) {
	r.client()
	return r.q.Type, r.asked
}

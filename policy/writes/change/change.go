package change

import "github.com/meridian-gtm/meridian/policy"

// Change is one write to the state: an envelope of metadata, and a body.
type Change struct {
	Request string        // idempotency key, chosen by the client or the node
	Actor   string        // a token's ID, or a node's label for the leader's duties
	Person  policy.Person // behind Actor; ignored below feature.Subjects
	From    string        // the caller's address, for the audit log
	Clock   int64         // set by the leader, in nanoseconds
	IfMatch *uint64       // the revision the change is based on; a mismatch is apierr.Stale
	Reason  string        // for the audit log
	// Override names the safety rules that the change may break. The actor must still be an admin when the change is
	// applied.
	Override []string      // from feature.Drill
	Scopes   policy.Scopes // what the actor may change, checked on apply; empty means everything
	Syntax   Syntax        // set by the proposing node
	Loads    *LoadCheck    // set by the proposing node; may be nil
	Undoes   uint64        // the revision whose inverse the body is, or 0; set by the proposing node
	Body     Body
}

// login returns who makes the change.
func (c *Change) login() policy.Login { return policy.Login{Actor: c.Actor, Person: c.Person} }

// Body is the kind-specific part of a change, such as [PutZone]. It is always a value of a type that kinds.go declares.
// A pointer satisfies the interface too, but it is an error to check, encode or apply one.
type Body interface {
	apply(tx *txn) error
}

package answer

import "github.com/meridian-gtm/meridian/dnsserver/wire"

// NeedsHandOff reports whether the last request must be handed to a handler: it was a dynamic update, a NOTIFY, a transfer
// request, or signed with TSIG.
func (r *Responder) NeedsHandOff() bool {
	q := r.q
	return r.Outcome.Answered &&
		(q.Signed || q.Type == typeAXFR || q.Type == typeIXFR || q.Opcode == wire.OpcodeUpdate || q.Opcode == wire.OpcodeNotify)
}

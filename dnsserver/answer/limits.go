package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

// ipHeaders is the size of the IPv4 and UDP headers in bytes. IPv6 headers are larger.
const ipHeaders = 28

// spoofable reports whether the client's address may be spoofed: the query came over UDP without a valid cookie.
func (r *Responder) spoofable() bool { return !r.req.TCP && !r.Outcome.Verified }

// amplificationLimit returns the size, at most limit, up to which a response is not amplified: if the client's address
// may be spoofed, that is less than Amplification times the query, both measured as IP packets. The result always allows
// a response without records.
func (r *Responder) amplificationLimit(limit int) int {
	if r.Amplification == 0 || r.req.Trusted || !r.spoofable() {
		return limit
	}
	return min(limit, r.Amplification*(ipHeaders+len(r.req.Packet))-ipHeaders-1)
}

// Signed reports whether the last response has the signatures of a signed zone.
func (r *Responder) Signed() bool { return r.hasSignedData && r.q.DO }

// Shrink appends to dst a response that is not amplified, to replace the last one from Respond. It leaves out optional
// records, and is truncated if that is not enough.
func (r *Responder) Shrink(dst []byte) []byte { return r.respond(r.view, dst, r.req, true) }

// trimErrorOptions removes the NSID and cookie from an error response that would be larger than the query, if the
// client's address may be spoofed (S-01). BADCOOKIE keeps its cookie.
func (r *Responder) trimErrorOptions() {
	if r.Outcome.Class != limit.Error || !r.spoofable() || r.rcode == wire.BadCookie {
		return
	}
	if r.b.Len()+r.extra.Reserve() > len(r.req.Packet) {
		r.extra.NSID, r.extra.Cookie = nil, nil
	}
}

// rateLimitClass returns the class of the response for rate limiting.
func (r *Responder) rateLimitClass() limit.Class {
	switch {
	case r.rcode == wire.NXDomain:
		return limit.NXDomain
	case r.rcode != wire.NoError:
		return limit.Error
	case r.b.Records(wire.Answer) > 0 || r.flags&wire.FlagTC != 0:
		return limit.Answer
	case r.flags&wire.FlagAA == 0 && r.b.Records(wire.Authority) > 0:
		return limit.Referral
	}

	return limit.NoData
}

// Slip appends to dst an empty truncated response, which makes the client retry over TCP, to replace the last response
// from Respond. It must not be called for errors, which have nothing to omit.
func (r *Responder) Slip(dst []byte) []byte {
	r.Outcome.Truncated, r.Outcome.Rcode = true, wire.NoError
	r.extra.NSID = nil
	r.extra.EDE = 0
	r.extra.Scope = 0
	r.b.Start(dst, r.q, wire.MinUDP, 0)
	extra := &r.extra
	if !r.q.EDNS {
		extra = nil
	}
	return r.b.Finish(r.q.Flags&wire.FlagRD|wire.FlagTC, wire.NoError, extra)
}

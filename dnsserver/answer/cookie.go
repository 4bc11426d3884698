package answer

import (
	"github.com/meridian-gtm/meridian/dnsserver/cookie"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

// processCookie verifies the query's server cookie and prepares the cookie for the response. A query with an invalid
// server cookie is still answered, with a valid cookie: an answer within the amplification limit is no more useful to
// an attacker than BADCOOKIE, and saves other clients a round trip.
func (r *Responder) processCookie(verdict wire.ParseResult) {
	q, keys := r.q, r.req.Keys
	if q.Cookie == nil || keys == nil || verdict == wire.BadOption {
		return
	}
	r.Outcome.Verified = keys.Answer(&r.cookieBuf, q.Cookie, r.req.Client, r.req.Now)
	r.extra.Cookie = r.cookieBuf[:]
}

// cookieOnlyRcode returns the RCODE for a query without a question, which requests or checks a server cookie (RFC 7873
// section 5.4).
func (r *Responder) cookieOnlyRcode() uint16 {
	if len(r.q.Cookie) > cookie.ClientSize && !r.Outcome.Verified {
		return wire.BadCookie
	}
	return wire.NoError
}

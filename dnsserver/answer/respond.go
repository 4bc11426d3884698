package answer

import (
	"net/netip"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/cookie"
	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// MaxText limits the length in bytes of the NSID and the [Chaos] texts, which are sent to clients whose address may be
// spoofed.
const MaxText = 64

// Options holds the server-wide settings that affect responses.
type Options struct {
	UDPSize   uint16 // the largest UDP response, also advertised in OPT
	NSID      []byte // sent on request (RFC 5001); nil for none
	Keepalive uint16 // TCP idle timeout in units of 100 ms (RFC 7828); 0 omits it
	Chaos     Chaos
	// Amplification is the ratio of a UDP response's size to its query's, both measured as IP packets, from which the
	// response is amplified if the client's address may be spoofed. It is 3 or more, or 0 if no response is.
	Amplification int
	Signatures    *sigcache.Cache // required for zones that Meridian signs
}

// Request is one query packet, with its source and the context needed to answer it.
type Request struct {
	Packet []byte
	Client netip.Addr // the resolver's address, not IPv4-mapped
	TCP    bool       // with or without TLS
	// Encrypted reports whether the transport is encrypted. Padding is useful only then.
	Encrypted bool
	MaxUDP    uint16      // further limit on a UDP response, for a small path MTU; 0 for none
	Rand      uint64      // uniformly random
	Asked     *BatchQuery // the result of a batch lookup; nil if there was none

	Now     uint32       // Unix time in seconds, modulo 2^32
	Mono    int64        // monotonic time in nanoseconds, above 0
	Keys    *cookie.Keys // nil disables cookies
	Trusted bool         // the address is known not to be spoofed, even without a cookie

	SigningTime int64         // Unix time in seconds
	Budget      *limit.Budget // for new signatures, unless Trusted; nil: no limit
	Waited      bool          // the query was over the budget before, and has waited and paid Outcome.Cost
}

// Responder answers one query at a time; each worker has its own. It never grows an output buffer whose capacity
// exceeds the size limit by wire.Slack bytes.
type Responder struct {
	Options

	// Outcome describes the last response. Answered is false if there was none.
	Outcome struct {
		Answered, Truncated bool
		Verified            bool // the query had a valid server cookie
		Rcode               uint16
		Class               limit.Class
		Zone                uint64 // hash of the name of the question's zone; 0 for none
		Amplified           bool   // see Options.Amplification; the caller limits these with Shrink
		Obstacle            Obstacle
		Cost                time.Duration // of the work that was over the budget
	}

	view         *View
	req          *Request
	q            *wire.Query
	b            wire.Builder
	extra        wire.OPT
	cookieBuf    [cookie.Size]byte // backs extra.Cookie
	name         *wireName         // the name being resolved
	nameBuf      wireName          // backs name, as parsed backs q, without a batch lookup
	parsed       wire.Query
	other        wireName // a second name, looked up for additional data
	wildcardName wireName
	key          sortKey // of name, for lookups that need canonical order
	scratchKey   sortKey

	wildcardBuf [dnszone.MaxNameLength]byte

	rcode       uint16
	flags       uint16
	scope       uint8
	clientQuery snapshot.Query // its Client and Bits are the same for a whole chain
	noDataScope uint8          // ECS scope of a service that has no data for this client
	picks       picks

	chainOffsets     [maxChain]int                  // offsets in the message of the chain's owner names
	dnames           [maxChain]*dnszone.RRset       // DNAMEs already in the answer
	dnameCount       int                            // how many of them
	synthesized      [2][dnszone.MaxNameLength]byte // synthesized names, used alternately
	synthesizedIndex int

	svcb struct { // the answer's SVCB or HTTPS RRset; data is nil for none
		name wire.Ref
		data [][]byte
	}
	visited      [maxVisited][]byte // names looked up for additional data
	visitedCount int

	amplifiedRoom int // how many bytes of the size limit only an amplified response uses

	hasSignedData bool // the response includes data from a signed zone
	prepaid       bool // the next signature is already charged to the budget
	proofs        []proof
	subject       sigcache.Subject
	next          wireName  // next name of the NSEC record being built
	types         []uint16  // its type bitmap
	record        [1][]byte // its RDATA
}

// Respond appends the response to a request to dst, or returns dst unchanged if there is none. No query should make it
// panic, but servers recover from panics anyway.
func (r *Responder) Respond(v *View, dst []byte, req *Request) []byte {
	return r.respond(v, dst, req, false)
}

// respond is like Respond. If shrink is set, the response is not amplified.
func (r *Responder) respond(v *View, dst []byte, req *Request, shrink bool) []byte {
	r.Outcome.Answered = true
	r.Outcome.Truncated = false
	r.Outcome.Verified = false
	r.Outcome.Rcode = wire.NoError
	r.Outcome.Zone = 0
	r.Outcome.Amplified = false
	r.Outcome.Obstacle = NoObstacle
	r.hasSignedData = false
	r.prepaid = req.Waited
	r.picks.n = 0

	verdict := wire.OK
	if a := req.Asked; a != nil {
		r.q, verdict = &a.query, a.verdict
	} else {
		r.q = &r.parsed
		verdict = r.q.Parse(req.Packet)
	}

	switch verdict {
	case wire.Drop:
		r.Outcome.Answered = false
		return dst
	case wire.Malformed:
		return r.headerOnly(dst, wire.FormErr)
	case wire.OtherOpcode:
		if r.q.Opcode == wire.OpcodeNotify || r.q.Opcode == wire.OpcodeUpdate {
			return r.headerOnly(dst, wire.Refused) // D-27, D-28
		}
		return r.headerOnly(dst, wire.NotImp)
	case wire.NoQuestion:
		if req.Keys == nil {
			return r.headerOnly(dst, wire.FormErr)
		}
	}

	r.begin(v, dst, req, verdict, shrink)
	if req.Asked != nil && r.tryFastPath(req.Asked) {
		return r.finish()
	}

	if rcode := r.rejectionRcode(verdict); rcode != wire.NoError {
		r.rcode = rcode
	} else if text := r.chaosText(); text != "" {
		r.writeChaos(text)
	} else if verdict != wire.NoQuestion {
		r.identifyClient()
		r.resolve()
		if r.hasSignedData {
			r.endSigned()
		}
		r.addSVCBAdditionals()
	}

	return r.finish()
}

// paddingBlock is the block size in bytes that responses are padded to (RFC 8467 section 4.1).
const paddingBlock = 468

// headerOnly appends an error response that consists of a header only.
func (r *Responder) headerOnly(dst []byte, rcode uint16) []byte {
	r.Outcome.Rcode, r.Outcome.Class = rcode, limit.Error
	return wire.HeaderOnly(dst, r.q, rcode)
}

// begin resets the responder, computes the size limit and the EDNS options, and starts the response message.
func (r *Responder) begin(v *View, dst []byte, req *Request, verdict wire.ParseResult, shrink bool) {
	r.view, r.req = v, req
	r.rcode = wire.NoError
	r.flags = r.q.Flags & wire.FlagRD
	r.scope = 0
	r.noDataScope = 0

	q := r.q
	limit, reserve := wire.MinUDP, 0
	if req.TCP {
		limit = wire.MaxTCP
	}

	if q.EDNS {
		if !req.TCP {
			limit = max(wire.MinUDP, int(min(q.UDPSize, r.UDPSize)))
		}

		r.extra = wire.OPT{}
		r.extra.Size = r.UDPSize
		r.extra.DO = q.DO
		r.extra.EDELimit = wire.MaxTCP
		r.processCookie(verdict)
		if r.spoofable() {
			r.extra.EDELimit = len(req.Packet)
		}

		if req.TCP {
			// RFC 7828 section 3.3.2 allows this option in any response with OPT, but RFC 8906 section 8.2.1 forbids
			// options that were not requested. It is therefore sent only on request.
			if q.Keepalive {
				r.extra.Keepalive = r.Keepalive
			}
			if q.Padding && req.Encrypted {
				r.extra.PadTo = paddingBlock
			}
		}

		if q.NSID {
			r.extra.NSID = r.NSID
		}
		if q.Subnet.Present {
			r.extra.Subnet = &q.Subnet
		}
		reserve = r.extra.Reserve()
	}

	if req.MaxUDP > 0 && !req.TCP {
		limit = min(limit, int(req.MaxUDP))
	}

	small := r.amplificationLimit(limit)
	if shrink {
		limit = small
	}
	r.amplifiedRoom = limit - small
	r.b.Start(dst, q, limit, reserve)
}

// rejectionRcode returns the RCODE for a query that is answered without a lookup, or NoError. It also sets any extended
// error.
func (r *Responder) rejectionRcode(verdict wire.ParseResult) uint16 {
	q := r.q
	if q.EDNS && q.Version != 0 {
		// Nothing is echoed, because the options and flags of another version are unknown.
		return wire.BadVers
	}
	if verdict == wire.BadOption {
		return wire.FormErr
	}

	switch {
	case verdict == wire.NoQuestion:
		return r.cookieOnlyRcode()
	case q.Type == typeMAILA || q.Type == typeMAILB:
		r.extra.EDE = wire.NotSupported
		return wire.NotImp
	case q.Type == typeAXFR || q.Type == typeIXFR:
		r.extra.EDE = wire.Prohibited
		return wire.Refused
	case q.Type == typeOPT || (q.Type >= firstMeta && q.Type < typeIXFR):
		return wire.FormErr
	case q.Class != wire.ClassIN && r.chaosText() == "":
		r.extra.EDE = wire.NotSupported
		return wire.Refused
	}

	return wire.NoError
}

// Query and meta types (RFC 6895 section 3.1): 128 to 255, and OPT.
const (
	typeOPT   = 41
	firstMeta = 128
	typeIXFR  = 251
	typeAXFR  = 252
	typeMAILB = 253
	typeMAILA = 254
)

// finish sets r.Outcome, writes the header and the OPT record, and returns the response.
func (r *Responder) finish() []byte {
	r.Outcome.Rcode = r.rcode
	r.Outcome.Truncated = r.flags&wire.FlagTC != 0
	r.Outcome.Amplified = r.b.Available() < r.amplifiedRoom
	r.Outcome.Class = r.rateLimitClass()
	if r.Outcome.Class == limit.Error {
		r.Outcome.Zone = 0 // errors are rate-limited per client network only
	}
	if !r.q.EDNS {
		return r.b.Finish(r.flags, r.rcode, nil)
	}

	r.trimErrorOptions()
	r.extra.Scope = r.responseScope()
	return r.b.Finish(r.flags, r.rcode, &r.extra)
}

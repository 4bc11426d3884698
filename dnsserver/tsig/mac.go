package tsig

import (
	"crypto/hmac"
	"errors"
	"fmt"
	"hash"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const (
	fudge       = 300 // seconds that clocks may differ (RFC 8945 section 10)
	maxUnsigned = 99  // consecutive unsigned messages in a transfer (section 5.3.1)
)

// Session signs or verifies the responses to one signed request. A nil Session is an unsigned exchange: it signs and
// checks nothing.
type Session struct {
	request  record
	digest   hash.Hash // holds the last MAC and the unsigned messages since; nil if the response is not to be signed
	failure  Error     // on a server, why the request was rejected
	signed   int       // messages so far, including the request
	unsigned int       // messages since the last signed one
}

// Sign signs a request with the key's first secret. The session verifies the responses.
func Sign(msg []byte, key *Key, now time.Time) ([]byte, *Session) {
	if key == nil {
		return msg, nil
	}
	algorithm := algorithms[key.Algorithm]
	s := &Session{
		request: record{key: key.Name, algorithm: algorithm.name, id: be.Uint16(msg)},
		digest:  hmac.New(algorithm.hash, key.Secrets[0]),
	}
	return s.Sign(msg, now), s
}

// Accept verifies a request, and returns it without its TSIG record. The session signs the responses. After any
// error but Malformed the response must be NOTAUTH, and the session adds the reason to it.
func Accept(msg []byte, keys func(dnszone.Name) *Key, now time.Time) ([]byte, *Session, error) {
	bare, r, err := splitTSIG(msg)
	if r == nil {
		return bare, nil, err
	}

	s := &Session{request: *r, failure: BadKey}
	key := keys(r.key)
	if key == nil || algorithms[key.Algorithm].name != r.algorithm {
		return bare, s, BadKey
	}

	for _, secret := range key.Secrets {
		s.digest, s.signed = hmac.New(algorithms[key.Algorithm].hash, secret), 0
		s.failure = s.verifyMAC(bare, r, now)
		if s.failure != BadSig {
			break
		}
	}

	switch s.failure {
	case 0:
		return bare, s, nil
	case Malformed:
		return nil, nil, Malformed
	case BadSig:
		s.digest = nil
	}
	return bare, s, s.failure
}

// Request returns the key and MAC of an accepted request, and the last time at which it is accepted.
func (s *Session) Request() (key dnszone.Name, mac []byte, expires time.Time) {
	r := &s.request
	return r.key, r.mac, time.Unix(int64(r.time)+int64(r.fudge), 0)
}

// Overhead is how many bytes Sign adds to the response to an accepted request.
func (s *Session) Overhead() int {
	if s == nil {
		return 0
	}
	return len(s.request.pack())
}

// Sign returns a copy of the session's next message, with a TSIG record.
func (s *Session) Sign(msg []byte, now time.Time) []byte {
	if s == nil {
		return msg
	}

	r := record{key: s.request.key, algorithm: s.request.algorithm, time: uint64(now.Unix()), fudge: fudge, id: s.request.id, code: uint16(s.failure)}
	if s.failure == BadTime { // the client can verify this by its own clock, and learns the server's (section 5.2.3)
		r.time, r.other = s.request.time, appendTime(nil, r.time)
	}
	if s.digest != nil {
		r.mac = s.computeMAC(msg, &r)
		s.startDigest(r.mac)
	}

	out := slices.Concat(msg, r.pack())
	be.PutUint16(out[arcountOffset:], be.Uint16(out[arcountOffset:])+1)
	return out
}

// Verify checks the next response. Messages within a transfer may be unsigned, so trust none until Done succeeds.
func (s *Session) Verify(msg []byte, now time.Time) error {
	if s == nil {
		return nil
	}

	bare, r, err := splitTSIG(msg)
	switch {
	case err != nil:
		return err
	case r == nil:
		s.unsigned++
		if s.signed == 1 || s.unsigned > maxUnsigned {
			return fmt.Errorf("the response (%s) is not signed with TSIG key %s", dns.RcodeToString[int(msg[3]&0xf)], s.request.key)
		}
		s.digest.Write(msg)
		return nil
	case r.code != 0:
		return Error(r.code)
	case r.key != s.request.key || r.algorithm != s.request.algorithm:
		return BadKey
	}

	if failure := s.verifyMAC(bare, r, now); failure != 0 {
		return failure
	}
	return nil
}

// Done returns an error if the last response was not signed.
func (s *Session) Done() error {
	if s != nil && (s.unsigned > 0 || s.signed == 1) {
		return errors.New("the last message of the response has no TSIG signature")
	}
	return nil
}

// verifyMAC verifies a signature, with the checks in the order of section 5.2. It returns 0 for a valid one.
func (s *Session) verifyMAC(msg []byte, r *record, now time.Time) Error {
	want := s.computeMAC(msg, r)
	s.startDigest(r.mac)
	skew := now.Unix() - int64(r.time)
	switch n := len(r.mac); {
	case n == 0:
		return BadSig
	case n > len(want) || n < max(10, len(want)/2):
		return Malformed
	case !hmac.Equal(r.mac, want[:n]):
		return BadSig
	case max(skew, -skew) > int64(r.fudge):
		return BadTime
	case n < len(want):
		return BadTrunc
	}

	return 0
}

// computeMAC returns the MAC of the next message. After the first response, the MAC covers only the timers of the TSIG
// record.
func (s *Session) computeMAC(msg []byte, r *record) []byte {
	s.digest.Write(be.AppendUint16(nil, r.id))
	s.digest.Write(msg[2:])
	if s.signed < 2 {
		s.digest.Write(r.variables())
	} else {
		s.digest.Write(r.appendTimers(nil))
	}
	return s.digest.Sum(nil)
}

// startDigest resets the digest for the next message, which covers the previous MAC.
func (s *Session) startDigest(mac []byte) {
	s.digest.Reset()
	s.digest.Write(appendLengthPrefixed(nil, mac))
	s.signed, s.unsigned = s.signed+1, 0
}

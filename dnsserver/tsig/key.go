// Package tsig signs and verifies DNS messages with shared secrets (RFC 8945), for servers and clients.
//
// It works on packed messages. The TSIG code of miekg/dns cannot sign those, verify a signed NOTAUTH response, or
// accept the unsigned messages that a transfer may contain. The package must not know how keys are stored, and reads no
// clock. Start reading at [Sign] and [Accept] in mac.go.
package tsig

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Key is a TSIG key with its secrets in the clear.
type Key struct {
	Name      dnszone.Name
	Algorithm string   // one of tsigkey.Algorithms
	Secrets   [][]byte // the current one, and the previous one while the key rolls
}

// PerSecret returns one key for each secret, for a client to try in turn. For a nil key it returns one nil key.
func (k *Key) PerSecret() []*Key {
	if k == nil {
		return []*Key{nil}
	}
	keys := make([]*Key, len(k.Secrets))
	for i := range keys {
		keys[i] = &Key{Name: k.Name, Algorithm: k.Algorithm, Secrets: k.Secrets[i : i+1]}
	}
	return keys
}

// algorithms maps each supported TSIG algorithm to its name in messages and its hash function.
var algorithms = map[string]struct {
	name dnszone.Name
	hash func() hash.Hash
}{
	"hmac-md5":    {dnszone.MustName("hmac-md5.sig-alg.reg.int"), md5.New},
	"hmac-sha1":   {dnszone.MustName("hmac-sha1"), sha1.New},
	"hmac-sha224": {dnszone.MustName("hmac-sha224"), sha256.New224},
	"hmac-sha256": {dnszone.MustName("hmac-sha256"), sha256.New},
	"hmac-sha384": {dnszone.MustName("hmac-sha384"), sha512.New384},
	"hmac-sha512": {dnszone.MustName("hmac-sha512"), sha512.New},
}

// Error is the reason why a signature was rejected, locally or by the peer.
type Error uint16

// The errors, with their codes on the wire.
const (
	Malformed Error = 1
	BadSig    Error = 16
	BadKey    Error = 17
	BadTime   Error = 18
	BadTrunc  Error = 22
)

func (e Error) Error() string {
	switch e {
	case Malformed:
		return "the message or its TSIG record is malformed"
	case BadSig:
		return "TSIG error BADSIG: the signature is wrong; check that both sides have the same secret"
	case BadKey:
		return "TSIG error BADKEY: the key is unknown; check its name and algorithm on both sides"
	case BadTime:
		return "TSIG error BADTIME: the clocks are too far apart; check the time on both sides"
	case BadTrunc:
		return "TSIG error BADTRUNC: truncated signatures are not accepted"
	}

	return fmt.Sprintf("TSIG error %d", uint16(e))
}

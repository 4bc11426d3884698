// Package cookie issues and verifies DNS server cookies (RFC 7873, RFC 9018). Only a client that receives packets sent
// to its address can know its cookie, so a valid one proves that the address is not spoofed.
//
// A server cookie has version 1 of RFC 9018: 16 bytes that hold the version, reserved bytes, a timestamp, and a
// SipHash-2-4 of the client cookie, those fields and the client's address. Servers that share a [Key] accept each
// other's cookies. Where the RFC leaves a choice:
//   - A cookie is valid for one hour, and up to five minutes before its timestamp, to allow for clock skew between
//     servers (section 4.3).
//   - A valid cookie from the signing key that is at most half an hour old is echoed. An older one, or one from another
//     key, is replaced. The returned cookie is thus valid for at least another half hour, and a resolver's cookie
//     changes twice an hour rather than with each response.
//   - The reserved bytes of a query's cookie are hashed but otherwise ignored. They are zero in new cookies.
//
// The package reads no clock, knows nothing of DNS messages, does not allocate, and is safe for concurrent use. Start
// reading at [Keys.Answer].
package cookie

import (
	"encoding/binary"
	"net/netip"

	"github.com/dchest/siphash"
)

// The sizes of a COOKIE option's data (RFC 7873 section 4), in bytes.
const (
	ClientSize = 8  // the client cookie alone
	Size       = 24 // with a server cookie of RFC 9018
)

const (
	version      = 1
	maxAge       = 60 * 60 // seconds, RFC 9018 section 4.3
	maxClockSkew = 5 * 60
	renewAfter   = 30 * 60
)

// KeySize is the size of a server secret in bytes.
const KeySize = 16

// Key is a server secret.
type Key [KeySize]byte

// Keys holds a server's signing secret and the other secrets that it accepts. It is immutable.
type Keys struct {
	sign   Key
	verify []Key // accepted in addition to sign
}

// NewKeys returns a key set that issues cookies with sign, and accepts cookies from any of the keys.
func NewKeys(sign Key, verify ...Key) *Keys { return &Keys{sign, verify} }

// String returns a fixed text, to keep secrets out of logs.
func (k *Keys) String() string { return "cookie keys" }

// GoString returns a fixed text, to keep secrets out of %#v.
func (k *Keys) GoString() string { return "cookie keys" }

// Answer fills reply with the COOKIE option data for the response, and reports whether option, the query's data, holds
// a valid server cookie. option must have at least ClientSize bytes. now is Unix time in seconds, modulo 2^32.
func (k *Keys) Answer(reply *[Size]byte, option []byte, client netip.Addr, now uint32) (good bool) {
	var renew bool
	if good, renew = k.validate(option, client, now); good && !renew {
		copy(reply[:], option)
		return true
	}

	copy(reply[:ClientSize], option)
	copy(reply[ClientSize:], []byte{version, 0, 0, 0})
	binary.BigEndian.PutUint32(reply[12:], now)
	binary.LittleEndian.PutUint64(reply[16:], k.sign.hash(reply[:16], client))
	return good
}

// validate reports whether the option data holds a valid server cookie, and whether that should be replaced.
func (k *Keys) validate(option []byte, client netip.Addr, now uint32) (good, renew bool) {
	if len(option) != Size || option[ClientSize] != version {
		return false, false
	}

	age := int32(now - binary.BigEndian.Uint32(option[12:])) // serial arithmetic (RFC 1982)
	if age > maxAge || age < -maxClockSkew {
		return false, false
	}

	hash := binary.LittleEndian.Uint64(option[16:])
	if k.sign.hash(option[:16], client) == hash { // one 64-bit comparison takes constant time
		return true, age > renewAfter
	}

	for i := range k.verify {
		if k.verify[i].hash(option[:16], client) == hash {
			return true, true
		}
	}
	return false, false
}

// hash returns the SipHash of the option data that precedes the hash, and the client's address.
func (k *Key) hash(data []byte, client netip.Addr) uint64 {
	var b [16 + 16]byte
	n := copy(b[:], data)
	if client.Is4() {
		a := client.As4()
		n += copy(b[n:], a[:])
	} else {
		a := client.As16()
		n += copy(b[n:], a[:])
	}
	return siphash.Hash(binary.LittleEndian.Uint64(k[:]), binary.LittleEndian.Uint64(k[8:]), b[:n])
}

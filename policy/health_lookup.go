package policy

import (
	"encoding/binary"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// A ProbeLookup says where a probe of a hostname failed, so that vantages can tell whether they tried the same server.
type ProbeLookup struct {
	// FailedAt holds digests of the addresses, padded with zeros. It is zero if the probe passed.
	FailedAt [4]uint16
	// Named is true if the probe had to resolve a name. Otherwise all fields are zero.
	Named bool
	// Expired is true if no resolver answered, and the probe failed at the last known addresses, after their TTL. In an
	// Opinion, enough probes have failed there for a vote.
	Expired bool
	// Cause and Detail are those of that failure.
	Cause  monitor.Cause
	Detail uint16
}

// FailedWith reports whether two probes failed at the same address.
func (l ProbeLookup) FailedWith(other ProbeLookup) bool {
	for _, a := range l.FailedAt {
		for _, b := range other.FailedAt {
			if a != 0 && a == b {
				return true
			}
		}
	}
	return false
}

// The lookups in a report are encoded as their number 4, and then for each opinion that has one, whatever its status: its
// index 4, expired 1, cause 1, detail 2, digests 8.
const (
	lookupSize = 16

	// maxLookupOpinions is the most opinions with which a report has room for lookups.
	maxLookupOpinions = 400_000
)

// appendLookups appends the encoded lookups of some opinions to b.
func appendLookups(b []byte, opinions []Opinion) []byte {
	order, start := binary.LittleEndian, len(b)
	b = order.AppendUint32(b, 0)

	for i := range opinions {
		l := &opinions[i].Lookup
		if !l.Named {
			continue
		}

		expired := byte(0)
		if l.Expired {
			expired = 1
		}

		b = order.AppendUint32(b, uint32(i))
		b = append(b, expired, byte(l.Cause))
		b = order.AppendUint16(b, l.Detail)
		for _, digest := range l.FailedAt {
			b = order.AppendUint16(b, digest)
		}
	}

	order.PutUint32(b[start:], uint32((len(b)-start-4)/lookupSize))
	return b
}

var errBadLookups = apierr.Errorf(apierr.Invalid, "a health report has a malformed list of failed addresses; check that all nodes and agents run the same release")

// cutLookups splits b after the output of appendLookups, whose entries it returns.
func cutLookups(b []byte) (entries, rest []byte, err error) {
	if len(b) < 4 {
		return nil, nil, errBadLookups
	}

	end := 4 + lookupSize*int64(binary.LittleEndian.Uint32(b))
	if end > int64(len(b)) {
		return nil, nil, errBadLookups
	}
	return b[4:end], b[end:], nil
}

// readLookups decodes the entries from cutLookups into opinions.
func readLookups(b []byte, opinions []Opinion) error {
	order, previous := binary.LittleEndian, int64(-1)
	for ; len(b) > 0; b = b[lookupSize:] {
		i := int64(order.Uint32(b))
		if i <= previous || i >= int64(len(opinions)) || b[4] > 1 {
			return errBadLookups
		}

		l := ProbeLookup{Named: true, Expired: b[4] == 1, Cause: monitor.Cause(b[5]), Detail: order.Uint16(b[6:])}
		for k := range l.FailedAt {
			l.FailedAt[k] = order.Uint16(b[8+2*k:])
		}

		opinions[i].Lookup = l
		previous = i
	}
	return nil
}

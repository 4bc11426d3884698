package steer

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// paramMandatory is the service parameter that lists the keys which a record must have (RFC 9460 section 8).
const paramMandatory uint16 = 0

// withoutDeadHints returns the member's SVCB or HTTPS records without the hints at its dead addresses.
func (m *Member) withoutDeadHints(set *dnszone.RRset) *dnszone.RRset {
	dead := func(address netip.Addr) bool {
		return m.addresses.leavesOut(address) || (address.Is6() && m.HasDeadIPv6())
	}

	working := *set
	working.Data = make([][]byte, len(set.Data))
	for i, data := range set.Data {
		working.Data[i] = withoutHints(data, dead)
	}

	slices.SortFunc(working.Data, bytes.Compare)
	working.Data = slices.CompactFunc(working.Data, bytes.Equal)
	return &working
}

// withoutHints returns the RDATA of an SVCB or HTTPS record without the hints at dead addresses. If all hints of a family
// are dead, its parameter is removed, unless it is mandatory or the record would have no hint left. It then stays as it is.
func withoutHints(data []byte, dead func(netip.Addr) bool) []byte {
	_, _, params := dnszone.ReadSVCB(data)
	live := map[uint16][]byte{
		dnszone.ParamIPv4Hint: liveHints(params, dnszone.ParamIPv4Hint, 4, dead),
		dnszone.ParamIPv6Hint: liveHints(params, dnszone.ParamIPv6Hint, 16, dead),
	}
	if len(live[dnszone.ParamIPv4Hint])+len(live[dnszone.ParamIPv6Hint]) == 0 {
		return data
	}

	mandatory, _ := dnszone.SVCBParam(params, paramMandatory)
	out := slices.Clone(data[:len(data)-len(params)])
	for len(params) > 0 { // the records were validated on input
		key, end := binary.BigEndian.Uint16(params), 4+int(binary.BigEndian.Uint16(params[2:]))
		value := params[4:end]
		params = params[end:]

		switch hints, isHint := live[key]; {
		case len(hints) > 0:
			value = hints
		case isHint && !listsKey(mandatory, key):
			continue
		}

		out = binary.BigEndian.AppendUint16(out, key)
		out = binary.BigEndian.AppendUint16(out, uint16(len(value)))
		out = append(out, value...)
	}
	return out
}

// liveHints returns the value of a parameter with addresses of a size, without the dead ones.
func liveHints(params []byte, key uint16, size int, dead func(netip.Addr) bool) (live []byte) {
	value, _ := dnszone.SVCBParam(params, key)
	for hint := range slices.Chunk(value, size) {
		if address, _ := netip.AddrFromSlice(hint); !dead(address) {
			live = append(live, hint...)
		}
	}
	return live
}

// listsKey reports whether the value of the mandatory parameter has a key.
func listsKey(mandatory []byte, key uint16) bool {
	for ; len(mandatory) >= 2; mandatory = mandatory[2:] {
		if binary.BigEndian.Uint16(mandatory) == key {
			return true
		}
	}
	return false
}

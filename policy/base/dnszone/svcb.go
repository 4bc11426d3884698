package dnszone

import "encoding/binary"

// The service parameters that hold addresses (RFC 9460 section 14.3.2).
const (
	ParamIPv4Hint uint16 = 4
	ParamIPv6Hint uint16 = 6
)

// ReadSVCB splits the RDATA of an SVCB or HTTPS record (RFC 9460 section 2.2). The priority is 0 in AliasMode. Outside
// AliasMode, the root as target stands for the owner. The target is nil if the data is malformed.
func ReadSVCB(rdata []byte) (priority uint16, target, params []byte) {
	for i := 2; i < len(rdata) && i < 2+MaxNameLength; i += 1 + int(rdata[i]) {
		if rdata[i] == 0 {
			return binary.BigEndian.Uint16(rdata), rdata[2 : i+1 : i+1], rdata[i+1:]
		}
	}
	return 0, nil, nil
}

// SVCBParam returns the value of the SVCB service parameter with the given key.
func SVCBParam(params []byte, key uint16) ([]byte, bool) {
	for len(params) >= 4 {
		k, n := binary.BigEndian.Uint16(params), int(binary.BigEndian.Uint16(params[2:]))
		if len(params) < 4+n {
			break
		}
		if k == key {
			return params[4 : 4+n], true
		}
		params = params[4+n:]
	}

	return nil, false
}

package update

import (
	"bytes"
	"errors"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const soaNumbersSize = 20 // bytes after an SOA record's names

// checkLength rejects record data that was cut short. miekg/dns accepts it, and fills missing numbers with zeros, but
// one such record makes BIND reject every transfer of the zone.
func checkLength(typ uint16, sent, expanded []byte) error {
	padded := (len(expanded) > len(sent) && bytes.HasPrefix(expanded, sent)) ||
		(typ == dns.TypeSOA && !bytes.HasSuffix(sent, expanded[len(expanded)-soaNumbersSize:]))
	if padded {
		return errors.New("the data is incomplete")
	}
	return zonefile.CheckRData(typ, sent)
}

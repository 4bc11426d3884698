package zonefile

import (
	"errors"
	"fmt"

	"github.com/miekg/dns"
)

// fixedLengths gives, by type, the number of RDATA bytes before a final key or digest that must not be empty.
var fixedLengths = map[uint16]int{
	dns.TypeSSHFP: 2, dns.TypeTLSA: 3, dns.TypeSMIMEA: 3, dns.TypeIPSECKEY: 3, dns.TypeDS: 4, dns.TypeCDS: 4, dns.TypeDLV: 4,
	dns.TypeDNSKEY: 4, dns.TypeCDNSKEY: 4, dns.TypeHIP: 4, dns.TypeCERT: 5, dns.TypeZONEMD: 6,
}

// dsDigests maps each DS digest type to its length in bytes.
var dsDigests = map[byte]int{dns.SHA1: 20, dns.SHA256: 32, dns.SHA384: 48}

// digestLengths gives the size of that digest, by RR type and by the digest type just before it.
var digestLengths = map[uint16]map[byte]int{
	dns.TypeDS: dsDigests, dns.TypeCDS: dsDigests, dns.TypeDLV: dsDigests, dns.TypeSSHFP: {1: 20, 2: 32}, dns.TypeZONEMD: {1: 48, 2: 64},
}

// CheckLength returns an error if RDATA lacks its key or digest, or has a digest of the wrong size. One such record
// makes BIND reject every transfer of the zone.
func CheckLength(typ uint16, data []byte) error {
	fixed, known := fixedLengths[typ]
	if !known {
		return nil
	}
	if len(data) <= fixed {
		return errors.New("the data is incomplete")
	}
	if want, ok := digestLengths[typ][data[fixed-1]]; ok && len(data)-fixed != want {
		return fmt.Errorf("the digest has %d bytes, but its type needs %d", len(data)-fixed, want)
	}

	return nil
}

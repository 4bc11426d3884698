package update

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// readSections copies a request's prerequisites and updates into a change. It reads the packet itself, so that
// data without compressed names is stored exactly as it was sent.
func readSections(r *dnsserver.Request, body *change.UpdateZone) error {
	_, off, err := dns.UnpackDomainName(r.Packet, wire.HeaderLen)
	off += 4 // the zone's type and class
	records := make([]change.UpdateRecord, len(r.Msg.Answer)+len(r.Msg.Ns))
	for i := 0; i < len(records) && err == nil; i++ {
		records[i], off, err = readRecord(r.Packet, off)
	}

	body.Prerequisites = records[:len(r.Msg.Answer)]
	body.Updates = records[len(r.Msg.Answer):]
	return err
}

// readRecord parses and validates the record at off, and returns the offset after it.
func readRecord(packet []byte, off int) (r change.UpdateRecord, end int, err error) {
	rr, end, err := dns.UnpackRR(packet, off)
	if err != nil {
		return r, 0, err
	}

	h := rr.Header()
	r = change.UpdateRecord{Class: h.Class, Type: h.Rrtype, TTL: h.Ttl, Data: packet[end-int(h.Rdlength) : end]}
	if r.Name, err = dnszone.ParseName(h.Name); err != nil || (len(r.Data) == 0 && r.Class != dns.ClassINET) {
		return r, end, err
	}

	sent := r.Data
	if _, err = zonefile.FormatRData(r.Type, r.Data); err != nil && mayBeCompressed(r) {
		if r.Data, err = uncompressedData(rr); err == nil {
			_, err = zonefile.FormatRData(r.Type, r.Data)
		}
	}

	if err == nil && r.Class == dns.ClassINET {
		err = checkLength(r.Type, sent, r.Data)
	}
	if err != nil {
		return r, 0, fmt.Errorf("%s: %w", r, err)
	}
	return r, end, nil
}

// mayBeCompressed reports whether a record's data may hold a compression pointer.
func mayBeCompressed(r change.UpdateRecord) bool {
	return slices.ContainsFunc(r.Data, func(b byte) bool { return b >= 0xc0 })
}

// uncompressedData returns a record's data without name compression.
func uncompressedData(rr dns.RR) ([]byte, error) {
	const lengthAt = 9 // after the root name, type, class and TTL
	rr.Header().Name = "."
	packed := make([]byte, dns.Len(rr)+1)
	if _, err := dns.PackRR(rr, packed, 0, nil, false); err != nil {
		return nil, err
	}
	return packed[lengthAt+2:][:binary.BigEndian.Uint16(packed[lengthAt:])], nil
}

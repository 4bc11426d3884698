package xfrout

import (
	"bytes"
	"iter"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// zoneContent is a zone version that is ready to be sent: its records, and the signer for them.
type zoneContent struct {
	edition.Version
	zone   *dnszone.Zone
	signer *sign.Signer // nil unless Meridian signs the zone
	at     time.Time
}

// loadContent returns the content of a zone version, unsealing its keys if Meridian signs it.
func loadContent(v edition.Version, unseal sign.Unseal) (c *zoneContent, err error) {
	c = &zoneContent{Version: v, zone: v.Records(), at: time.Unix(v.SignedAt, 0)}
	if signing := v.Signing(); signing != nil {
		c.signer, err = sign.Open(signing, unseal)
	}
	return c, err
}

// entries yields the RRsets of z, which is the zone or an excerpt of it, without Meridian's signatures.
func (c *zoneContent) entries(z *dnszone.Zone) iter.Seq[sign.Entry] {
	if c.signer != nil {
		return c.signer.EntriesWithDenial(z)
	}
	return func(yield func(sign.Entry) bool) {
		z.Sets(func(name dnszone.Name, set dnszone.RRset) bool { return yield(sign.Entry{Owner: name, Set: set}) })
	}
}

// write writes an RRset and its signatures, except for the records in kept, which the client already has. It skips the
// SOA record, which frames the transfer. It reports whether the transfer can continue.
func (c *zoneContent) write(w *messageWriter, e sign.Entry, kept dnszone.RRset) bool {
	set := e.Set
	if len(kept.Data) > 0 && kept.TTL == set.TTL {
		set.Data = slices.DeleteFunc(slices.Clone(set.Data), func(data []byte) bool {
			_, found := slices.BinarySearchFunc(kept.Data, data, bytes.Compare)
			return found
		})
	}

	if set.Type != dnszone.TypeSOA {
		w.add(e.Owner, set)
	}

	if e.Signed && w.err == nil {
		signatures := dnszone.RRset{Type: dnszone.TypeRRSIG}
		signatures.Data, w.err = c.signer.Sign(e.Owner, e.Set, c.at)
		w.add(e.Owner, signatures)
	}
	return w.err == nil
}

// stream sends a zone version as an IXFR from an earlier one, if that is known and worthwhile, or else as an AXFR. It
// returns the kind that it sent.
func (s *Server) stream(w *messageWriter, from *edition.Version, to edition.Version) (kind string, err error) {
	s.cpu.acquire()
	defer s.cpu.release()

	send := w.send
	w.send = func(msg []byte) error { // free the CPU slot while waiting for the client
		s.cpu.release()
		defer s.cpu.acquire()
		return send(msg)
	}

	next, err := loadContent(to, s.cfg.Unseal)
	if err != nil {
		return "", err
	}

	w.add(to.Zone, to.SOA())
	kind = "IXFR"
	if from == nil || !s.writeDifference(w, *from, next) {
		kind = "AXFR"
		for e := range next.entries(next.zone) {
			if !next.write(w, e, dnszone.RRset{}) {
				break
			}
		}
	}

	w.add(to.Zone, to.SOA())
	return kind, w.flush()
}

// writeDifference writes all changes since a version as one IXFR step (RFC 1995 section 6). It returns false, with
// nothing written, if an AXFR is needed. Signing is deterministic, so the signatures to delete are simply created
// again.
func (s *Server) writeDifference(w *messageWriter, from edition.Version, next *zoneContent) bool {
	old, err := loadContent(from, s.cfg.Unseal)
	if err != nil {
		return false
	}

	changes, ok := diffZones(old, next, s.cpu)
	if !ok {
		return false
	}

	for side, c := range []*zoneContent{old, next} {
		w.add(c.Zone, c.SOA())
		for _, change := range changes {
			c.write(w, change[side], change[1-side].Set)
		}
	}
	return true
}

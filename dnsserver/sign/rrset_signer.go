// Package sign creates DNSSEC signatures and denial records, for single RRsets and for whole zones.
//
// A signature depends only on the key, the records and the time passed in, so all nodes produce the same bytes without
// coordinating. Records are RDATA in uncompressed wire format. The package must keep no cache and read no clock. Start
// reading at [Signer.Sign].
package sign

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// Offsets in the RDATA of an RRSIG record (RFC 4034 section 3.1).
const (
	algorithmOffset = 2
	tagOffset       = 16
)

// Unseal decrypts a private key that was sealed under a name.
type Unseal = func(name string, sealed []byte) ([]byte, error)

// Signer signs the RRsets of one zone. It is immutable, and safe for concurrent use.
type Signer struct {
	zone       dnszone.Name
	denial     zonesign.Denial
	validity   time.Duration
	ksks, zsks []signingKey
}

// Open unseals the keys that currently sign a zone, and returns their Signer.
func Open(signing *zonesign.Signing, unseal Unseal) (*Signer, error) {
	s := &Signer{zone: signing.Zone, denial: signing.Denial, validity: time.Duration(signing.Validity)}
	for _, k := range signing.Keys {
		if !k.SignsKeys && !k.SignsZone {
			continue
		}

		opened, err := openKey(&k, unseal)
		if err != nil {
			return nil, fmt.Errorf("cannot open key %d of %s for DNSSEC signing: %w", dnskey.Tag(k.DNSKEY), s.zone, err)
		}
		if k.SignsKeys {
			s.ksks = append(s.ksks, opened)
		}
		if k.SignsZone {
			s.zsks = append(s.zsks, opened)
		}
	}

	return s, nil
}

// Same reports whether two signers make the same signatures.
func (s *Signer) Same(other *Signer) bool {
	same := func(a, b signingKey) bool { return a.record == b.record }
	return other != nil && s.zone == other.zone && s.validity == other.validity &&
		slices.EqualFunc(s.ksks, other.ksks, same) && slices.EqualFunc(s.zsks, other.zsks, same)
}

// Window returns the validity period of the signatures that an owner has at a time; see [dnskey.WindowAt].
func (s *Signer) Window(owner dnszone.Name, at time.Time) dnskey.Window {
	return dnskey.WindowAt(owner, s.validity, at)
}

// Sign returns one RRSIG record for each key that signs the set. The set's TTL becomes the original TTL, and its
// records may be in any order. For an answer from a wildcard, owner is the wildcard.
func (s *Signer) Sign(owner dnszone.Name, set dnszone.RRset, at time.Time) ([][]byte, error) {
	keys := s.keysFor(owner, set.Type)
	if len(keys) == 0 {
		return nil, fmt.Errorf("zone %s has no DNSSEC key that signs records of type %d", s.zone, set.Type)
	}

	data := s.rrsigHeader(owner, set, s.Window(owner, at))
	headerSize := len(data)
	data = appendCanonical(data, owner, set)
	records := make([][]byte, len(keys))
	for i, k := range keys {
		data[algorithmOffset] = k.algorithm
		binary.BigEndian.PutUint16(data[tagOffset:], k.tag)
		signature, err := k.sign(data)
		if err != nil {
			return nil, fmt.Errorf("cannot sign %s with key %d: %w", owner, k.tag, err)
		}
		records[i] = slices.Concat(data[:headerSize], signature)
	}

	return records, nil
}

// keysFor returns the KSKs for the zone's key RRsets, and the ZSKs for all others.
func (s *Signer) keysFor(owner dnszone.Name, typ uint16) []signingKey {
	if dnskey.SignedByKSK(s.zone, owner, typ) {
		return s.ksks
	}
	return s.zsks
}

// rrsigHeader returns the RDATA of an RRSIG record up to its signature, with the algorithm and key tag left zero.
func (s *Signer) rrsigHeader(owner dnszone.Name, set dnszone.RRset, w dnskey.Window) []byte {
	labels := owner.Labels()
	if owner.Wildcard() {
		labels--
	}

	b := binary.BigEndian.AppendUint16(make([]byte, 0, 256), set.Type)
	b = append(b, 0, byte(labels))
	b = binary.BigEndian.AppendUint32(b, set.TTL)
	b = binary.BigEndian.AppendUint32(b, uint32(w.Expiration))
	b = binary.BigEndian.AppendUint32(b, uint32(w.Inception))
	return append(append(b, 0, 0), s.zone...)
}

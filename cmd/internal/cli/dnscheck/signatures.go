package dnscheck

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// verify checks that one of the keys signs the set, and returns when that signature expires.
func (s rrset) verify(keys []*dns.DNSKEY) (expires time.Time, err error) {
	if len(s.signatures) == 0 {
		return expires, fmt.Errorf("%s has no signature", s)
	}

	var signers []uint16
	for _, signature := range s.signatures {
		signers = append(signers, signature.KeyTag)
		for _, key := range keys {
			if key.KeyTag() != signature.KeyTag || key.Algorithm != signature.Algorithm {
				continue
			}
			fault := s.signatureProblem(signature, key)
			if fault == "" {
				return signatureTime(signature.Expiration), nil
			}
			err = fmt.Errorf("the signature of %s by key %d %s", s, signature.KeyTag, fault)
		}
	}

	if err == nil {
		err = fmt.Errorf("%s is signed by keys %v, but DNSSEC validation needs a signature by one of the keys %v", s, signers, keyTags(keys))
	}
	return expires, err
}

// signatureProblem describes why a signature by key is invalid, or returns "" if it is valid.
func (s rrset) signatureProblem(signature *dns.RRSIG, key *dns.DNSKEY) string {
	switch err, now := signature.Verify(key, s.records), time.Now(); {
	case err != nil:
		return "does not verify: " + strings.TrimPrefix(err.Error(), "dns: ")
	case signature.ValidityPeriod(now):
		return ""
	case now.Before(signatureTime(signature.Inception)):
		return "is not valid until " + signatureTime(signature.Inception).Format(time.RFC3339) + "; check the clocks"
	}
	return "expired at " + signatureTime(signature.Expiration).Format(time.RFC3339)
}

// signatureTime converts an RRSIG's inception or expiration to a time.
func signatureTime(seconds uint32) time.Time { return time.Unix(int64(seconds), 0).UTC() }

// verifyKeys checks a DNSKEY set against the parent's DS records. Strict resolvers need a valid key for each algorithm
// in the DS set.
func (s rrset) verifyKeys(parent []*dns.DS) (expires time.Time, err error) {
	keys := recordsOfType[*dns.DNSKEY](s.records)
	if len(keys) == 0 {
		return expires, fmt.Errorf("%s has a DS record but no DNSKEY; sign the zone with that key, or remove the DS", s.name)
	}

	for _, ds := range parent {
		entries := slices.DeleteFunc(slices.Clone(keys), func(key *dns.DNSKEY) bool {
			return key.Algorithm != ds.Algorithm || !slices.ContainsFunc(parent, func(ds *dns.DS) bool { return dsMatchesKey(ds, key) })
		})
		if len(entries) == 0 {
			return expires, fmt.Errorf("DS %d (algorithm %d) of %s matches none of its keys %v; correct the DS or trust anchor",
				ds.KeyTag, ds.Algorithm, s.name, keyTags(keys))
		}
		if expires, err = s.verify(entries); err != nil {
			break
		}
	}

	return expires, err
}

func dsMatchesKey(ds *dns.DS, key *dns.DNSKEY) bool {
	own := key.ToDS(ds.DigestType)
	return own != nil && own.KeyTag == ds.KeyTag && own.Algorithm == ds.Algorithm && strings.EqualFold(own.Digest, ds.Digest)
}

func keyTags(keys []*dns.DNSKEY) []uint16 {
	tags := []uint16{}
	for _, key := range keys {
		tags = append(tags, key.KeyTag())
	}
	slices.Sort(tags)
	return tags
}

// denialRRsets returns the NSEC and NSEC3 RRsets in a response's authority section.
func denialRRsets(response *dns.Msg) (sets []rrset) {
	for _, rr := range response.Ns {
		if h := rr.Header(); h.Rrtype == dns.TypeNSEC || h.Rrtype == dns.TypeNSEC3 {
			sets = append(sets, extractRRset(response.Ns, h.Name, h.Rrtype))
		}
	}
	return sets
}

// denialCovers reports whether an NSEC or NSEC3 record of the response matches or covers a name.
func denialCovers(response *dns.Msg, name string) bool {
	for _, nsec := range recordsOfType[*dns.NSEC](response.Ns) {
		from := canonicalSortKey(nsec.Hdr.Name)
		to := canonicalSortKey(nsec.NextDomain)
		at := canonicalSortKey(name)
		if from <= at && (at < to || to <= from) {
			return true
		}
	}
	return slices.ContainsFunc(recordsOfType[*dns.NSEC3](response.Ns), func(n *dns.NSEC3) bool { return n.Match(name) || n.Cover(name) })
}

// canonicalSortKey returns a string that sorts in the canonical DNS order of name.
func canonicalSortKey(name string) string {
	var wire [dnszone.MaxNameLength]byte
	_, _ = dns.PackDomainName(name, wire[:], 0, nil, false) // the name has been in a message, so it packs
	return string(dnszone.AppendKey(nil, wire[:]))
}

package answer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// validator checks a response as a resolver would (RFC 4035 section 5, RFC 5155 section 8). miekg/dns does the
// cryptography and the hashing.
type validator struct {
	keys map[string][]*dns.DNSKEY // by zone; a zone without keys is unsigned
	at   time.Time
}

// keyOf returns the sort key of a name.
func keyOf(name string) string { return dnszone.MustName(name).Key() }

// suffix returns the last n labels of a name.
func suffix(name string, n int) string {
	labels := dns.SplitDomainName(name)
	return strings.Join(labels[len(labels)-n:], ".") + "."
}

// findRRset returns the records of a name and type in a section, and their signatures.
func findRRset(section []dns.RR, name string, typ uint16) (set []dns.RR, signatures []*dns.RRSIG) {
	for _, rr := range section {
		if !strings.EqualFold(rr.Header().Name, name) {
			continue
		}
		if sig, ok := rr.(*dns.RRSIG); ok && sig.TypeCovered == typ {
			signatures = append(signatures, sig)
		} else if rr.Header().Rrtype == typ {
			set = append(set, rr)
		}
	}

	return set, signatures
}

// zoneOf returns the zone that is authoritative for a question, or "".
func (v validator) zoneOf(name string, typ uint16) (zone string) {
	for n := 1; n <= dns.CountLabel(name); n++ {
		if _, ok := v.keys[suffix(name, n)]; ok && (typ != dns.TypeDS || n < dns.CountLabel(name) || zone == "") {
			zone = suffix(name, n)
		}
	}
	return zone
}

// verify requires a valid signature for each of the zone's algorithms, and returns the signatures' label count.
func (v validator) verify(zone string, section []dns.RR, name string, typ uint16) (labels int, err error) {
	set, signatures := findRRset(section, name, typ)
	labels = dns.CountLabel(name)
	for _, want := range v.keys[zone] {
		i := slices.IndexFunc(signatures, func(sig *dns.RRSIG) bool {
			return sig.Algorithm == want.Algorithm && sig.ValidityPeriod(v.at) &&
				slices.ContainsFunc(v.keys[zone], func(k *dns.DNSKEY) bool { return sig.Verify(k, set) == nil })
		})
		if i < 0 {
			return 0, fmt.Errorf("%s %s has no good signature of algorithm %d", name, dns.Type(typ), want.Algorithm)
		}
		if sig, ttl := signatures[i], set[0].Header().Ttl; sig.Hdr.Ttl != ttl || ttl > sig.OrigTtl {
			return 0, fmt.Errorf("the TTLs of %v do not fit %d", sig, ttl)
		}
		labels = int(signatures[i].Labels)
	}

	return labels, nil
}

// validate validates each link of a response's CNAME chain.
func (v validator) validate(m *dns.Msg) error {
	name, typ := strings.ToLower(m.Question[0].Name), m.Question[0].Qtype
	for seen := map[string]bool{}; !seen[name] && len(seen) < maxChain; {
		seen[name] = true
		zone := v.zoneOf(name, typ)
		if zone == "" || (chainEndsBefore(m, zone) && len(seen) > 1 && !hasAnswerFor(m, name)) {
			return nil
		}

		next, err := v.validateLink(m, zone, name, typ)
		if err != nil || next == "" || typ == dns.TypeCNAME || typ == dns.TypeANY {
			return err
		}
		name = strings.ToLower(next)
	}

	return nil
}

// chainEndsBefore reports whether a response may end its chain before entering zone: it is neither a denial nor a
// referral, and has an NSEC record from another zone.
func chainEndsBefore(m *dns.Msg, zone string) bool {
	return formatType(dns.TypeSOA, m.Ns)+formatType(dns.TypeNS, m.Ns) == "" && slices.ContainsFunc(m.Ns, func(rr dns.RR) bool {
		sig, ok := rr.(*dns.RRSIG)
		return ok && sig.TypeCovered == dns.TypeNSEC && sig.SignerName != zone
	})
}

// hasAnswerFor reports whether the answer section has a record owned by name.
func hasAnswerFor(m *dns.Msg, name string) bool {
	return slices.ContainsFunc(m.Answer, func(rr dns.RR) bool { return strings.EqualFold(rr.Header().Name, name) })
}

// validateLink validates a response's data for one name, and returns the next name in the chain, or "".
func (v validator) validateLink(m *dns.Msg, zone, name string, typ uint16) (next string, err error) {
	if typ == dns.TypeANY && len(m.Answer) > 0 {
		typ = m.Answer[0].Header().Rrtype
	}
	if alias, _ := findRRset(m.Answer, name, dns.TypeCNAME); alias != nil {
		next, typ = alias[0].(*dns.CNAME).Target, dns.TypeCNAME
	}

	for n := dns.CountLabel(zone); n < dns.CountLabel(name); n++ {
		if set, _ := findRRset(m.Answer, suffix(name, n), dns.TypeDNAME); set != nil {
			_, err := v.verify(zone, m.Answer, suffix(name, n), dns.TypeDNAME)
			return next, err
		}
	}

	p, err := v.proofsOf(m, zone)
	if err != nil || v.keys[zone] == nil {
		return next, err
	}
	if set, _ := findRRset(m.Answer, name, typ); set == nil {
		return "", v.validateNegative(m, p, name, typ)
	}
	if typ == dns.TypeRRSIG {
		return "", nil
	}

	labels, err := v.verify(zone, m.Answer, name, typ)
	if err == nil && labels < dns.CountLabel(strings.TrimPrefix(name, "*.")) && !p.absent(suffix(name, labels+1)) {
		err = fmt.Errorf("nothing proves that %s comes from a wildcard", name)
	}
	return next, err
}

// validateNegative validates the proof of an NXDOMAIN, NODATA or referral.
func (v validator) validateNegative(m *dns.Msg, p proofs, name string, typ uint16) error {
	if i := slices.IndexFunc(m.Ns, func(rr dns.RR) bool { return rr.Header().Rrtype == dns.TypeNS }); i >= 0 {
		return v.validateDelegation(m, p, strings.ToLower(m.Ns[i].Header().Name))
	}
	if _, err := v.verify(p.zone, m.Ns, p.zone, dns.TypeSOA); err != nil {
		return err
	}

	types, exists := p.types(name)
	encloser, enclosed := p.encloser(name)
	if m.Rcode == dns.RcodeNameError {
		if (slices.Contains(types, dns.TypeNXNAME) && m.IsEdns0().Co()) || (enclosed && p.absent("*."+encloser)) {
			return nil
		}
		return errors.New("NXDOMAIN is not proven")
	}

	if !exists && enclosed {
		if types, exists = p.types("*." + encloser); !exists && p.optOut() {
			return nil
		}
	}

	if !exists || slices.Contains(types, typ) || slices.Contains(types, dns.TypeCNAME) || (isDelegationBitmap(types) && typ != dns.TypeDS) {
		return errors.New("NODATA is not proven")
	}
	return nil
}

// validateDelegation requires a signed DS RRset at cut, or a proof that there is none.
func (v validator) validateDelegation(m *dns.Msg, p proofs, cut string) error {
	if _, signatures := findRRset(m.Ns, cut, dns.TypeNS); signatures != nil {
		return errors.New("a delegation is signed")
	}
	if ds, _ := findRRset(m.Ns, cut, dns.TypeDS); ds != nil {
		_, err := v.verify(p.zone, m.Ns, cut, dns.TypeDS)
		return err
	}

	types, _ := p.types(cut)
	if _, enclosed := p.encloser(cut); (enclosed && p.optOut()) || (isDelegationBitmap(types) && !slices.Contains(types, dns.TypeDS)) {
		return nil
	}
	return errors.New("the delegation is not proven to be insecure")
}

// isDelegationBitmap reports whether a type bitmap has NS but no SOA.
func isDelegationBitmap(types []uint16) bool {
	return slices.Contains(types, dns.TypeNS) && !slices.Contains(types, dns.TypeSOA)
}

// proofs holds the verified NSEC and NSEC3 records of one zone.
type proofs struct {
	zone  string
	nsec  []*dns.NSEC
	nsec3 []*dns.NSEC3
}

// proofsOf verifies a zone's signed records in the authority section, and returns its denial records.
func (v validator) proofsOf(m *dns.Msg, zone string) (proofs, error) {
	p := proofs{zone: zone}
	for _, rr := range m.Ns {
		sig, ok := rr.(*dns.RRSIG)
		if !ok || sig.SignerName != zone {
			continue
		}
		if _, err := v.verify(zone, m.Ns, sig.Hdr.Name, sig.TypeCovered); err != nil {
			return p, err
		}

		set, _ := findRRset(m.Ns, sig.Hdr.Name, sig.TypeCovered)
		switch record := set[0].(type) {
		case *dns.NSEC:
			p.nsec = append(p.nsec, record)
		case *dns.NSEC3:
			p.nsec3 = append(p.nsec3, record)
		}
	}

	return p, nil
}

func (p proofs) optOut() bool {
	return slices.ContainsFunc(p.nsec3, func(n *dns.NSEC3) bool { return n.Flags&1 != 0 })
}

// covering returns the NSEC record that covers a name, or nil.
func (p proofs) covering(name string) *dns.NSEC {
	for _, n := range p.nsec {
		from := keyOf(n.Hdr.Name)
		key := keyOf(name)
		to := keyOf(n.NextDomain)
		foreign := strings.HasPrefix(key, from) && (isDelegationBitmap(n.TypeBitMap) || slices.Contains(n.TypeBitMap, dns.TypeDNAME))
		if from < key && (key < to || to <= from) && !foreign {
			return n
		}
	}
	return nil
}

// types returns the type bitmap of a name, and reports whether the name is proven to exist.
func (p proofs) types(name string) (types []uint16, exists bool) {
	for _, n := range p.nsec {
		if strings.EqualFold(n.Hdr.Name, name) {
			return n.TypeBitMap, true
		}
	}

	for _, n := range p.nsec3 {
		if n.Match(name) {
			return n.TypeBitMap, true
		}
	}

	n := p.covering(name)
	return nil, n != nil && dns.IsSubDomain(name, n.NextDomain)
}

// absent reports whether a name is proven not to exist.
func (p proofs) absent(name string) bool {
	_, exists := p.types(name)
	return !exists && (p.covering(name) != nil || slices.ContainsFunc(p.nsec3, func(n *dns.NSEC3) bool { return n.Cover(name) }))
}

// encloser returns the closest encloser of a nonexistent name, and reports whether it is proven.
func (p proofs) encloser(name string) (string, bool) {
	if n := p.covering(name); n != nil {
		return suffix(name, max(dns.CompareDomainName(name, n.Hdr.Name), dns.CompareDomainName(name, n.NextDomain))), p.absent(name)
	}
	for n := dns.CountLabel(name) - 1; n >= dns.CountLabel(p.zone); n-- {
		if types, exists := p.types(suffix(name, n)); exists {
			return suffix(name, n), p.absent(suffix(name, n+1)) && !isDelegationBitmap(types) && !slices.Contains(types, dns.TypeDNAME)
		}
	}
	return "", false
}

package zonefile

import (
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// ParseRR parses one record in presentation form, such as "www 300 IN A 192.0.2.1". Relative names are completed with
// origin, and are errors if origin is "". ttl is the TTL, in seconds, of a record that has none. Errors are
// *policy.Error of kind Invalid.
//
// Deprecated: Use [ParseRData] for a record's data, or [Parse] for a whole zone.
func ParseRR(text string, origin policy.Name, ttl uint32) (policy.Name, policy.RRset, error) {
	p := &parser{
		limits: Limits{}.withDefaults(),
		lex:    newTextLexer(text),
		origin: []byte(origin),
		ttl:    &ttl,
		sets:   recordStore{index: map[setKey]int{}},
	}

	for !p.stop && !p.errs.full() {
		e, d := p.lex.next()
		switch {
		case d != nil:
			p.fail(d)
		case len(e.tokens) == 0:
			p.stop = true
		case isDirective(e):
			p.fail(e.tokens[0].errorf("a single record is needed here, no directive"))
		default:
			p.entry(e)
		}
	}

	if n := p.limits.Tally.records; len(p.errs.list) == 0 && n != 1 {
		p.fail(diagnosticAt(0, 0, "the text has %d records; exactly one is needed", n))
	}
	if len(p.errs.list) > 0 {
		return "", policy.RRset{}, &policy.Error{Kind: policy.Invalid, Message: "the record cannot be read", Problems: p.errs.list}
	}

	s := p.sets.list[0]
	return s.name, policy.RRset{Type: s.typ, TTL: s.ttl, Data: s.data}, nil
}

// Deprecated: Use [NameErrors].
func Mistakes(z *policy.Zone, name policy.Name) []string { return NameErrors(z, name) }

// Deprecated: Use [CycleWarning].
func Ring(zone *policy.Zone, zoneFor func(policy.Name) *policy.Zone) string {
	return CycleWarning(zone, zoneFor)
}

// Deprecated: Use [CheckStorable].
func Storable(t uint16) error { return CheckStorable(t) }

// Deprecated: Use [NormalizeKeys].
func TidyKeys(text string) string { return NormalizeKeys(text) }

// Deprecated: Use [NormalizeValues].
func PlainValues(typ string, texts []string) { NormalizeValues(typ, texts) }

// Deprecated: Use [MaxSafeResponse].
const SafeAnswer = MaxSafeResponse

// IsSignatureWarning reports whether text contains a SignatureWarning.
//
// Deprecated: Compare with SignatureWarning.
func IsSignatureWarning(text string) bool { return message.LegacyCode(text) == message.SignedImport }

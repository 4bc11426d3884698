package zonefile

import (
	"encoding/binary"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// Parse reads a whole master file. apex is the zone's name, or "" to use the owner of the file's SOA record. file is
// the name used in problems. Zero limits mean the defaults.
//
// The returned problems are warnings about data that can be served but looks wrong. Any error rejects the whole file.
// Parse then returns a *apierr.Error of kind Invalid with up to 100 Problems, sorted by line, that have File, Line and,
// where known, Column.
//
// The text may have any encoding that [textfile.NewReader] accepts. Relative names before any $ORIGIN are completed with
// apex, or with the absolute owner of the SOA record. A record without a TTL takes that of $TTL, else the last explicit
// one, else the SOA's minimum (as in RFC 1035 and BIND). $INCLUDE is rejected.
func Parse(r io.Reader, apex dnszone.Name, file string, limits Limits) (*dnszone.Zone, []apierr.Problem, error) {
	if apex != "" && !apex.Valid() {
		return nil, nil, apierr.Errorf(apierr.Invalid, "the zone's name is malformed")
	}

	text, err := textfile.NewReader(r)
	if err != nil {
		return nil, nil, apierr.Problems{{File: file, Message: err.Error()}}.Err("the zone file cannot be read, so nothing was imported")
	}

	limits = limits.withDefaults()
	p := &parser{
		file:            file,
		limits:          limits,
		lex:             newLexer(text, limits),
		apex:            apex,
		generatedBefore: limits.Tally.generated,
		origin:          []byte(apex),
		sets:            recordStore{index: map[setKey]int{}},
	}

	p.read()
	var zone *dnszone.Zone
	if len(p.errs.list) == 0 {
		zone = p.buildZone()
	}

	warnings := p.warnings.sorted(file, "warnings")
	if errs := p.errs.sorted(file, "mistakes"); len(errs) > 0 {
		noun := "mistakes"
		if len(errs) == 1 {
			noun = "mistake"
		}
		message := fmt.Sprintf("the zone file has %d %s, so nothing was imported", len(errs), noun)
		return nil, warnings, &apierr.Error{Kind: apierr.Invalid, Message: message, Problems: errs}
	}
	return zone, warnings, nil
}

// ParseExport is like [Parse] for a zone that Meridian has exported. It accepts stored records that [CheckContent] rejects.
func ParseExport(r io.Reader, apex dnszone.Name, file string) (*dnszone.Zone, error) {
	zone, _, err := Parse(r, apex, file, Limits{stored: true})
	return zone, err
}

// parser holds the state for reading one file.
type parser struct {
	file            string
	limits          Limits
	lex             *lexer
	apex            dnszone.Name
	origin          []byte // wire form, case preserved; empty while unknown
	owner           dnszone.Name
	badOwner        bool    // the last owner was invalid, so records that inherit it are skipped
	ttl             *uint32 // set by $TTL
	lastTTL         *uint32 // the last explicit TTL
	stop            bool
	generatedBefore int // records made by $GENERATE in earlier files of the same Tally

	sets           recordStore
	errs, warnings problemList
}

// fail records an error.
func (p *parser) fail(f *diagnostic) {
	if f.noOrigin != nil { // every line would have this error, so report it once
		*f = *diagnosticAt(f.line, f.col, "cannot tell the zone's name: neither $ORIGIN nor the SOA owner is fully qualified; pass --name, or start the file with $ORIGIN and the name with a trailing dot")
		p.errs, p.stop = problemList{}, true
	}
	p.errs.add(f.problem(p.file))
}

// warn records a warning.
func (p *parser) warn(f *diagnostic) { p.warnings.add(f.problem(p.file)) }

// read parses entries until the file ends, a limit is exceeded or there are too many errors.
func (p *parser) read() {
	for !p.stop && !p.errs.full() {
		e, f := p.lex.next()
		switch {
		case f != nil:
			p.fail(f)
		case len(e.tokens) == 0:
			return
		case isDirective(e):
			p.directive(e)
		default:
			p.entry(e)
		}

		// The name servers that such a file comes from serve its bytes too.
		if i := slices.IndexFunc(e.tokens, func(t token) bool { return !utf8.ValidString(t.text) }); i >= 0 {
			p.warn(e.tokens[i].errorf("the text is not UTF-8, and its bytes are served as they are; if they are meant as letters, save the file as UTF-8"))
		}
	}
}

// isDirective reports whether e starts with an unquoted $, as $ORIGIN and $TTL do.
func isDirective(e entry) bool {
	t := e.tokens[0]
	return !t.quoted && t.text[0] == '$'
}

// directive executes $ORIGIN, $TTL or $GENERATE, and rejects any other directive.
func (p *parser) directive(e entry) {
	name, args := e.tokens[0], e.tokens[1:]
	word := strings.ToUpper(name.text)
	switch {
	case e.inheritsOwner:
		p.fail(name.errorf("a directive must start in the first column"))
	case word == "$INCLUDE":
		p.fail(name.errorf("$INCLUDE is not supported: put the text of the included file in its place"))
	case word == "$GENERATE":
		p.generate(name, args)
	case word != "$ORIGIN" && word != "$TTL":
		p.fail(name.errorf("unknown directive %s; use $ORIGIN, $TTL or $GENERATE", excerpt(name.text)))
	case len(args) != 1:
		p.fail(name.errorf("%s needs one value, and has %d", word, len(args)))
	case word == "$ORIGIN":
		origin, err := appendName(nil, args[0].text, p.origin)
		if err != nil {
			p.fail(args[0].errorf("bad $ORIGIN: %v", err))
			return
		}
		p.origin = origin
	default:
		ttl, err := parseTTL(args[0].text)
		if err != nil {
			p.fail(args[0].errorf("$TTL: %v", err))
		}
		p.ttl = &ttl
	}
}

// entry parses a record, starting with its explicit or inherited owner.
func (p *parser) entry(e entry) {
	tokens := e.tokens
	if !e.inheritsOwner {
		owner, f := p.parseOwner(tokens[0])
		p.owner, p.badOwner = owner, f != nil
		if f != nil {
			p.fail(f)
			return
		}
		tokens = tokens[1:]
	} else if p.owner == "" && !p.badOwner {
		p.fail(tokens[0].errorf("the record has no owner, and no earlier record to inherit one from"))
		p.badOwner = true
	}

	if p.badOwner {
		return
	}
	if len(tokens) == 0 {
		p.fail(e.tokens[0].errorf("the record has an owner and nothing else"))
		return
	}
	if f := p.record(p.owner, tokens); f != nil {
		p.fail(f)
	}
}

func (p *parser) parseOwner(t token) (dnszone.Name, *diagnostic) {
	if t.quoted {
		return "", t.errorf("an owner name must not be quoted")
	}
	if before, ok := strings.CutSuffix(t.text, ".@"); ok && !strings.HasSuffix(before, `\`) {
		p.warn(t.errorf("%s is read as %s: @ means the origin only when used on its own", excerpt(t.text), excerpt(before)))
		t.text = before
	}

	wire, err := appendName(make([]byte, 0, len(t.text)+len(p.origin)+2), t.text, p.origin)
	if err != nil {
		return "", t.errorf("bad owner: %v", err)
	}
	return ownerName(wire), nil
}

// record parses "[TTL] [class] type data" and stores the record.
func (p *parser) record(owner dnszone.Name, tokens []token) *diagnostic {
	if strings.HasPrefix(tokens[0].text, "[") && ageStamp.MatchString(tokens[0].text) && !tokens[0].quoted && len(tokens) > 1 {
		tokens = tokens[1:] // skip the aging timestamp of a Windows server
	}

	h, f := parseHeader(tokens)
	if f != nil {
		return f
	}
	if h.typ == dnszone.TypeSOA && len(p.origin) == 0 && owner != dnszone.Root { // the owner is absolute, so it can serve as the origin
		p.origin = []byte(owner)
	}

	p.warnUnquotedText(h)
	rdata, f := encodeRData(h.typ, h.rest, p.origin, tokens[0].line)
	if f != nil {
		return f
	}
	if err := CheckContent(h.typ, rdata); err != nil && !p.limits.stored {
		return h.rest[0].errorf("bad %s record: %v", TypeString(h.typ), err)
	}

	ttl, f := p.ttlOf(h, rdata, tokens[0])
	if f != nil {
		return f
	}

	tally := p.limits.Tally
	tally.records++
	if tally.records > p.limits.Records {
		p.stop, tally.full = true, true
		return diagnosticAt(tokens[0].line, 0, "the file has more than the limit of %d records; raise the limit or split the zone", p.limits.Records)
	}
	if err := tally.Add(owner, len(rdata)); err != nil {
		p.stop = true
		return diagnosticAt(tokens[0].line, 0, "%v", err)
	}
	if f := p.sets.add(owner, h.typ, ttl, rdata, tokens[0].line); f != nil {
		p.warn(f)
	}

	return nil
}

// ageStamp matches the aging timestamp in dnscmd exports.
var ageStamp = regexp.MustCompile(`(?i)^\[AGE:[0-9]+\]$`)

// warnUnquotedText warns of unquoted TXT and SPF data that is cut off by a comment or split into several strings.
func (p *parser) warnUnquotedText(h recordHeader) {
	if (h.typ != dnszone.TypeTXT && h.typ != dns.TypeSPF) || len(h.rest) == 0 {
		return
	}

	last := h.rest[len(h.rest)-1]
	plain := 0
	for _, t := range h.rest {
		if !t.quoted {
			plain++
		}
	}

	switch {
	case last.beforeComment && !last.quoted:
		p.warn(last.errorf("the text ends at the semicolon, which begins a comment; put the whole text in quotes"))
	case plain > 1:
		p.warn(h.rest[0].errorf("each word becomes a separate string (%d in all), and most clients join them without spaces; put the text in quotes", len(h.rest)))
	}
}

// recordHeader holds a record's TTL and type, and the remaining tokens, which are its data.
type recordHeader struct {
	ttl  *uint32
	typ  uint16
	rest []token
}

// parseHeader parses the optional TTL and class, in either order, and the type.
func parseHeader(tokens []token) (recordHeader, *diagnostic) {
	var h recordHeader
	class := false
	for i, t := range tokens {
		if t.quoted || t.text == "" {
			return h, t.errorf("a TTL, class or record type is needed here, not a string")
		}

		upper := strings.ToUpper(t.text)
		switch {
		case isDigit(t.text[0]):
			if h.ttl != nil {
				return h, t.errorf("the record has two TTLs, %d and %s", *h.ttl, excerpt(t.text))
			}
			ttl, err := parseTTL(t.text)
			if err != nil {
				return h, t.errorf("%v", err)
			}
			h.ttl = &ttl
		case upper == "IN" || upper == "CLASS1":
			if class {
				return h, t.errorf("the record has its class twice")
			}
			class = true
		case upper == "CH" || upper == "HS" || upper == "CS" || upper == "NONE" || strings.HasPrefix(upper, "CLASS"):
			return h, t.errorf("class %s is not served; only IN is", excerpt(t.text))
		default:
			typ, err := ParseType(t.text)
			if err == nil {
				err = CheckStorable(typ)
			}
			if err != nil {
				return h, t.errorf("%v", err)
			}
			h.typ, h.rest = typ, tokens[i+1:]
			return h, nil
		}
	}

	return h, tokens[len(tokens)-1].errorf("the record has no type")
}

// ttlOf returns a record's TTL, with the same defaults as BIND.
func (p *parser) ttlOf(h recordHeader, rdata []byte, at token) (uint32, *diagnostic) {
	switch {
	case h.ttl != nil:
		p.lastTTL = h.ttl
		return *h.ttl, nil
	case p.ttl != nil:
		return *p.ttl, nil
	case p.lastTTL != nil:
		return *p.lastTTL, nil
	case h.typ != dnszone.TypeSOA:
		return 0, at.errorf("the record has no TTL, and neither $TTL nor a record before it gives one; put $TTL at the top")
	}

	minimum := binary.BigEndian.Uint32(rdata[len(rdata)-4:])
	if err := ttlInRange(minimum); err != nil {
		return 0, at.errorf("this SOA record has no TTL, so the SOA minimum is used as its TTL, but %v", err)
	}

	p.ttl = &minimum
	p.warn(diagnosticAt(at.line, 0, "no TTL is given; the SOA's minimum, %d, is used", minimum))
	return minimum, nil
}

package migrate

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// steeredRecord is a zone file record, such as DYNA or LUA, that becomes a service instead of staying in the zone.
type steeredRecord struct {
	at         position
	owner      dnszone.Name
	origin     dnszone.Name // the $ORIGIN in effect
	ttl        string       // as written; "" if omitted
	defaultTTL string       // the $TTL in effect; "" if there is none
	typ        string
	data       []zoneToken
}

// zoneToken is a word or quoted string in a zone file.
type zoneToken struct {
	text   string
	raw    []byte // as written
	quoted bool
}

// zoneEntry is a record or directive in a zone file. It may span several lines.
type zoneEntry struct {
	line          int
	raw           []byte
	inheritsOwner bool // starts with white space, so it has the previous record's owner
	tokens        []zoneToken
}

// splitEntries splits a zone file into entries. It leaves syntax errors for [zonefile.Parse] to find.
func splitEntries(text []byte) (list []zoneEntry) {
	for line := 1; len(text) > 0; {
		e, n := scanEntry(text)
		e.line = line
		e.raw = text[:n]
		line += bytes.Count(e.raw, []byte("\n"))
		text = text[n:]
		list = append(list, e)
	}
	return list
}

// noBreakSpace appears in text copied from web pages. Package zonefile also treats it as white space.
const noBreakSpace = "\u00a0"

// scanEntry returns the first entry of text and its length in bytes.
func scanEntry(text []byte) (e zoneEntry, n int) {
	depth := 0
	e.inheritsOwner = text[0] == ' ' || text[0] == '\t' || bytes.HasPrefix(text, []byte(noBreakSpace))
	for n < len(text) {
		switch c := text[n]; {
		case c == '\n':
			n++
			if depth == 0 {
				return e, n
			}
		case c == ' ' || c == '\t' || c == '\r' || c == 0:
			n++
		case bytes.HasPrefix(text[n:], []byte(noBreakSpace)):
			n += len(noBreakSpace)
		case c == ';':
			for n < len(text) && text[n] != '\n' {
				n++
			}
		case c == '(':
			depth, n = depth+1, n+1
		case c == ')':
			depth, n = max(0, depth-1), n+1
		default:
			w, size := scanToken(text[n:])
			w.raw = text[n : n+size]
			e.tokens = append(e.tokens, w)
			n += size
		}
	}

	return e, n
}

// scanToken returns the first token of text and its length in bytes.
func scanToken(text []byte) (w zoneToken, n int) {
	var b strings.Builder
	if text[0] == '"' {
		w.quoted, n = true, 1
	}

	for n < len(text) {
		c := text[n]
		switch {
		case w.quoted && c == '"':
			w.text = b.String()
			return w, n + 1
		case !w.quoted && (strings.IndexByte(" \t\r\n;()\"\x00", c) >= 0 || bytes.HasPrefix(text[n:], []byte(noBreakSpace))):
			w.text = b.String()
			return w, n
		case c == '\\' && n+1 < len(text):
			if w.quoted && (text[n+1] == '"' || text[n+1] == '\\') {
				b.WriteByte(text[n+1])
			} else {
				b.Write(text[n : n+2])
			}
			n += 2
			continue
		}

		b.WriteByte(c)
		n++
	}

	w.text = b.String()
	return w, n
}

var (
	ttlWord   = regexp.MustCompile(`^[0-9][0-9A-Za-z/]*$`)
	classWord = regexp.MustCompile(`^(?i)(IN|CH|HS)$`)
)

// extractSteeredRecords returns the records of a zone file whose types satisfy steered, and adds the remainder as a
// zone. Line numbers are preserved. If the remainder has errors, it notes them and adds no zone.
func (b *builder) extractSteeredRecords(text []byte, apex dnszone.Name, file string, ttl units.Seconds, steered func(typ string) bool) []steeredRecord {
	origin := apex
	var owner dnszone.Name
	var list []steeredRecord
	var rest bytes.Buffer
	defaultTTL := ""
	ownerRemoved := false // the line that named the current owner was extracted
	for _, e := range splitEntries(text) {
		at := position{file, e.line}
		blankLines := bytes.Repeat([]byte("\n"), bytes.Count(e.raw, []byte("\n")))
		switch {
		case len(e.tokens) == 0:
			rest.Write(e.raw)
			continue
		case strings.EqualFold(e.tokens[0].text, "$INCLUDE"):
			b.noteSkipped(at, "$INCLUDE is not supported: paste the included file into %s", file)
			rest.Write(blankLines)
			continue
		case strings.HasPrefix(e.tokens[0].text, "$"):
			if len(e.tokens) > 1 {
				directive, value := e.tokens[0].text, e.tokens[1].text
				switch {
				case strings.EqualFold(directive, "$ORIGIN"):
					if n, err := absoluteName(value, origin); err == nil {
						origin = n
					}
				case strings.EqualFold(directive, "$TTL"):
					defaultTTL = value
				}
			}
			rest.Write(e.raw)
			continue
		}

		words := e.tokens
		if !e.inheritsOwner {
			owner, _ = absoluteName(words[0].text, origin) // errors are reported when the zone is parsed or the owner is used
			words = words[1:]
		}

		r := steeredRecord{at: at, owner: owner, origin: origin, defaultTTL: defaultTTL}
		r.ttl, words = cutTTLAndClass(words)

		if len(words) > 0 && steered(strings.ToUpper(words[0].text)) {
			r.typ, r.data = strings.ToUpper(words[0].text), words[1:]
			if r.owner == "" {
				b.noteSkipped(at, "%s record has no valid owner name; pass --name or add $ORIGIN", r.typ)
			} else {
				list = append(list, r)
			}
			ownerRemoved = ownerRemoved || !e.inheritsOwner
			rest.Write(blankLines)
			continue
		}

		if e.inheritsOwner && ownerRemoved && owner != "" {
			rest.WriteString(owner.FQDN())
		}
		ownerRemoved = ownerRemoved && e.inheritsOwner

		if len(words) > 0 && (strings.EqualFold(words[0].text, "TXT") || strings.EqualFold(words[0].text, "SPF")) {
			for _, w := range words[1:] {
				e.raw = bytes.Replace(e.raw, w.raw, splitLongString(w), 1)
			}
		}
		rest.Write(e.raw)
	}

	b.parseZone(rest.Bytes(), apex, file, ttl)
	return list
}

// cutTTLAndClass removes the optional TTL and class from the words after a record's owner.
func cutTTLAndClass(words []zoneToken) (ttl string, rest []zoneToken) {
	for ; len(words) > 0 && !words[0].quoted; words = words[1:] {
		switch text := words[0].text; {
		case classWord.MatchString(text):
		case ttlWord.MatchString(text):
			ttl = text
		default:
			return ttl, words
		}
	}

	return ttl, words
}

// stringByte matches the text of one byte or character of a character string.
var stringByte = regexp.MustCompile(`(?s)\\[0-9]{3}|\\.|.`)

// splitLongString splits a character string into strings of at most 255 bytes, as gdnsd and PowerDNS do.
func splitLongString(w zoneToken) []byte {
	if len(w.raw) <= 255 || (w.quoted && !bytes.HasSuffix(w.raw, []byte(`"`))) {
		return w.raw
	}

	text := w.raw
	if w.quoted {
		text = text[1 : len(text)-1]
	}

	out, n := []byte{'"'}, 0
	add := func(format string, arg any) {
		n++
		if n > 255 {
			out, n = append(out, `" "`...), 1
		}
		out = fmt.Appendf(out, format, arg)
	}

	for _, unit := range stringByte.FindAll(text, -1) {
		if unit[0] < utf8.RuneSelf {
			add("%s", unit)
			continue
		}
		for _, c := range unit { // escaped, because a character may straddle two strings
			add(`\%03d`, c)
		}
	}
	return append(out, '"')
}

// ReadZone parses another server's zone file. It returns the static records, and the owners of the records that gdnsd
// and PowerDNS compute for each query: DYNA, DYNC, LUA and ALIAS.
func ReadZone(text []byte, file string, apex dnszone.Name) (zone *dnszone.Zone, dynamic []dnszone.Name, err error) {
	b := &builder{}
	isDynamic := func(typ string) bool { return slices.Contains([]string{"DYNA", "DYNC", "LUA", "ALIAS"}, typ) }
	for _, r := range b.extractSteeredRecords(expandOriginShortcuts(text, apex), apex, file, defaultRecordTTL, isDynamic) {
		dynamic = append(dynamic, r.owner)
	}

	for _, n := range b.notes {
		if n.Left {
			return nil, nil, errors.New(apierr.Problem{File: n.File, Line: n.Line, Message: strings.TrimPrefix(n.Message, zoneNotWritten)}.String())
		}
	}
	return b.zones[0], dynamic, nil
}

// zoneNotWritten starts the notes about errors in a zone file.
const zoneNotWritten = "the zone is not written: "

// parseZone parses a zone file and adds the zone, or notes its errors. A nonzero ttl is the default before the first
// $TTL.
func (b *builder) parseZone(text []byte, apex dnszone.Name, file string, ttl units.Seconds) {
	before := 0
	if ttl > 0 {
		text, before = append(fmt.Appendf(nil, "$TTL %d\n", ttl), text...), 1
	}

	zone, warnings, err := zonefile.Parse(bytes.NewReader(text), apex, file, zonefile.Limits{})
	var e *apierr.Error
	switch {
	case err == nil:
		b.zones = append(b.zones, zone)
		for _, w := range warnings {
			if w.Column > 0 { // syntax warnings only; zone import repeats the others
				b.note(position{w.File, max(0, w.Line-before)}, "%s", w.Message)
			}
		}
	case errors.As(err, &e) && len(e.Problems) > 0:
		for _, p := range e.Problems {
			b.noteSkipped(position{p.File, max(0, p.Line-before)}, zoneNotWritten+"%s", p.Message)
		}
	default:
		b.noteSkipped(position{file: file}, zoneNotWritten+"%v", err)
	}
}

// absoluteName resolves a zone file name, which may be relative or "@", against origin.
func absoluteName(text string, origin dnszone.Name) (dnszone.Name, error) {
	switch {
	case text == "@" && origin != "":
		return origin, nil
	case strings.HasSuffix(text, ".") || origin == dnszone.Root:
		return dnszone.ParseName(text)
	case origin == "":
		return "", errors.New("a relative name appears before any $ORIGIN line, so its zone is unknown; add $ORIGIN above it, or write the full name with a final dot")
	}
	return dnszone.ParseName(text + "." + origin.FQDN())
}

// addRecords parses records in zone file syntax and stores them in zone as one RRset.
func addRecords(zone *dnszone.Zone, owner dnszone.Name, typ string, ttl uint32, data []string) error {
	t, err := zonefile.ParseType(typ)
	if err == nil {
		err = zonefile.CheckStorable(t)
	}
	if err != nil {
		return err
	}
	if o := zone.Owner(owner); o != nil && o.Find(t) != nil {
		return errors.New("this record set is skipped, because an earlier entry has the same name and type; merge the two entries into one")
	}

	set := dnszone.RRset{Type: t, TTL: ttl}
	for _, text := range data {
		rdata, err := zonefile.ParseRData(t, text, dnszone.Root)
		if err != nil {
			return err
		}
		set.Data = append(set.Data, rdata)
	}

	slices.SortFunc(set.Data, bytes.Compare)
	set.Data = slices.CompactFunc(set.Data, bytes.Equal)
	return zone.Set(owner, set)
}

// addZone adds a zone to the result and notes its errors. An invalid zone is still written, so that the user can repair
// it.
func (b *builder) addZone(at position, zone *dnszone.Zone) {
	problems, _ := zonefile.Check(zone)
	for _, p := range problems {
		b.noteSkipped(at, "zone %s must be repaired before it can be imported: %s", zone.Name, p.Message)
	}
	b.zones = append(b.zones, zone)
}

package zonefile

import (
	"bytes"
	"strings"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// ParseValue parses record data that was given on its own: as a command argument, a JSON string or a line in a form. It
// accepts everything that [ParseRData] does, except that a semicolon does not start a comment where text is allowed,
// and a text is one string however many words it has. A TXT value that starts with a quote is a list of strings as in a
// master file, and any other is the literal text. Strings over 255 bytes are split.
func ParseValue(typ uint16, text string) ([]byte, error) {
	text = strings.TrimRight(text, "\r\n") // added by files and here-documents
	if !isGeneric(text) {
		switch typ {
		case dnszone.TypeA, dnszone.TypeAAAA, dnszone.TypeNS, dnszone.TypeCNAME, dnszone.TypeDNAME, dns.TypePTR, dnszone.TypeMX, dnszone.TypeSRV, dnszone.TypeSOA:
		case dnszone.TypeTXT, dns.TypeSPF:
			return parseTXTValue(typ, text)
		case dns.TypeCAA, dns.TypeURI:
			var err error
			if text, err = quoteRest(typ, text); err != nil {
				return nil, err
			}
		default:
			text, _ = escapeComments(text)
		}
	}

	return ParseRData(typ, text, "")
}

// ValueText converts a value in the syntax of [ParseValue] to master file syntax. A value that means the same in both
// is returned unchanged.
func ValueText(typ uint16, text string) (string, error) {
	data, err := ParseValue(typ, text)
	if err != nil {
		return text, err
	}
	if same, err := ParseRData(typ, text, ""); err == nil && bytes.Equal(same, data) {
		return text, nil
	}
	return FormatRData(typ, data)
}

const semicolonMessage = `there is a semicolon outside the quotes; quote the whole text, and write \" for each quote inside`

// NormalizeValues applies [ValueText] to each of texts in place. It leaves invalid values unchanged.
func NormalizeValues(typ string, texts []string) {
	t, err := ParseType(typ)
	for i, text := range texts {
		if err == nil {
			texts[i], _ = ValueText(t, text)
		}
	}
}

// isGeneric reports whether text has the \# form of RFC 3597.
func isGeneric(text string) bool {
	rest, ok := strings.CutPrefix(strings.TrimLeft(text, " \t"), `\#`)
	return ok && (rest == "" || isSpace(rest[0]))
}

// parseTXTValue encodes a TXT or SPF value for ParseValue.
func parseTXTValue(typ uint16, text string) ([]byte, error) {
	what := TypeString(typ) + " data"
	if strings.ContainsRune(text, '\n') {
		return nil, diagnosticAt(1, 0, "the text contains a line break, but only one record is allowed here; remove it, or write \\010 to keep it").invalid(what, "")
	}

	tokens := []token{{text: escapeLiteralBackslashes(text), line: 1, col: 1}}
	switch blank := strings.TrimLeft(text, " \t"); {
	case blank == "":
		return ParseRData(typ, "", "") // returns the error for missing data
	case blank[0] == '"':
		if _, comments := escapeComments(text); comments {
			return nil, diagnosticAt(1, 0, semicolonMessage).invalid(what, "")
		}

		e, f := newTextLexer(text).next()
		if f != nil {
			return nil, f.invalid(what, "")
		}

		tokens = e.tokens
		for i, t := range tokens[1:] {
			if t.glued && t.quoted != tokens[i].quoted {
				return nil, t.errorf(`the text contains an unescaped quote; write \" for it, or remove the surrounding quotes`).invalid(what, "")
			}
		}
	}

	c := fieldEncoder{typ: typ, tokens: tokens}
	var out []byte
	for _, t := range tokens {
		c.out = nil
		c.appendUnescaped(t)
		if c.err != nil {
			return nil, c.err.invalid(what, "")
		}

		rest := c.out
		for first := true; first || len(rest) > 0; first = false {
			n := min(len(rest), 255)
			out = append(append(out, byte(n)), rest[:n]...)
			rest = rest[n:]
		}
	}

	if len(out) > dnszone.MaxRDataLength {
		return nil, diagnosticAt(1, 0, "the data is %d bytes long; the limit is %d", len(out), dnszone.MaxRDataLength).invalid(what, "")
	}
	return out, nil
}

// escapeLiteralBackslashes doubles the backslashes that do not look like master file escapes, such as the one in
// C:\temp.
func escapeLiteralBackslashes(text string) string {
	if !strings.Contains(text, `\`) {
		return text
	}

	var b strings.Builder
	for i := 0; i < len(text); i++ {
		b.WriteByte(text[i])
		if text[i] != '\\' {
			continue
		}

		letter := i+1 < len(text) && 'a' <= text[i+1]|0x20 && text[i+1]|0x20 <= 'z'
		_, _, err := unescape(text[i:])
		if letter || err != nil || text[i+1] >= 0x80 {
			b.WriteByte('\\')
		} else {
			i++
			b.WriteByte(text[i])
		}
	}

	return b.String()
}

// quoteRest quotes everything after the first two fields, unless it is quoted already.
func quoteRest(typ uint16, text string) (string, error) {
	at := 0
	for range 2 {
		for at < len(text) && isSpace(text[at]) {
			at++
		}
		for at < len(text) && !isSpace(text[at]) {
			at++
		}
	}

	rest := strings.TrimSpace(text[at:])
	if rest == "" || rest[0] == '"' {
		if _, comments := escapeComments(rest); comments {
			return "", diagnosticAt(1, 0, semicolonMessage).invalid(TypeString(typ)+" data", "")
		}
		return text, nil
	}

	c := fieldEncoder{}
	c.appendUnescaped(token{text: escapeLiteralBackslashes(rest)})
	return text[:at] + " " + quoted(c.out), nil
}

// escapeComments escapes the semicolons outside quotes, and reports whether there were any.
func escapeComments(text string) (string, bool) {
	var b strings.Builder
	quoted, found := false, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			b.WriteByte(c)
			i++
		case c == '"':
			quoted = !quoted
		case c == ';' && !quoted:
			found = true
			b.WriteByte('\\')
		}
		b.WriteByte(text[i])
	}

	return b.String(), found
}

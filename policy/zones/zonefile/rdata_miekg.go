package zonefile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/miekg/dns"
)

// encodeWithMiekg uses miekg/dns to encode the RDATA of a type that fieldEncoder does not handle. The tokens are
// rewritten as one clean line, so that the weaknesses of its lexer (see DESIGN.md) cannot matter. Its errors are mapped
// back to the token's position in the file.
func encodeWithMiekg(typ uint16, tokens []token, origin []byte, line int) ([]byte, *diagnostic) {
	newRR, known := dns.TypeToRR[typ]
	if !known || typ == dns.TypeNULL {
		return nil, tokens[0].errorf(`data of type %s is written as \# LENGTH HEX (RFC 3597)`, TypeString(typ))
	}
	if _, private := newRR().(*dns.PrivateRR); private {
		return nil, tokens[0].errorf("type %s is private", TypeString(typ))
	}

	tokens, f := normalizeFields(typ, tokens)
	if f != nil {
		return nil, f
	}

	tokens, params, f := extractSVCBParams(typ, tokens)
	if f != nil {
		return nil, f
	}

	text, starts := oneLine(typ, tokens)
	originText := ""
	if len(origin) > 0 {
		originText = nameText(origin)
	}

	zp := dns.NewZoneParser(strings.NewReader(text), originText, "")
	zp.SetDefaultTTL(0)
	rr, _ := zp.Next()
	if err := zp.Err(); err != nil {
		return nil, miekgDiagnostic(typ, err, tokens, starts, line)
	}
	if rr == nil || rr.Header().Rrtype != typ {
		return nil, diagnosticAt(line, 0, "the %s record cannot be read", TypeString(typ))
	}

	rr.Header().Name = "."
	addParams(rr, params)
	wire, err := pack(rr, len(text))
	if err == nil {
		err = validate(typ, wire)
	}

	if err != nil {
		f := diagnosticAt(line, 0, "bad %s record: %s", TypeString(typ), strings.TrimPrefix(err.Error(), "dns: "))
		if len(tokens) > 0 {
			f.line, f.col = tokens[0].line, tokens[0].col
		}
		return nil, f
	}
	return wire, nil
}

// oneLine formats a record owned by the root with the tokens as its data, and returns the offset of each token.
func oneLine(typ uint16, tokens []token) (string, []int) {
	var b strings.Builder
	b.WriteString(". IN " + TypeString(typ))
	starts := make([]int, len(tokens))
	for i, t := range tokens {
		// Only SVCB's key="value" is one word; elsewhere a quote starts a field.
		if !t.glued || (typ != dns.TypeSVCB && typ != dns.TypeHTTPS) {
			b.WriteByte(' ')
		}
		starts[i] = b.Len()
		if t.quoted {
			b.WriteString(`"` + t.text + `"`)
		} else {
			b.WriteString(t.text)
		}
	}

	b.WriteByte('\n')
	return b.String(), starts
}

// miekgDiagnostic converts an error such as `dns: bad X: "token" at line: 1:23` to a diagnostic at the token's position
// in the file.
func miekgDiagnostic(typ uint16, err error, tokens []token, starts []int, line int) *diagnostic {
	msg := err.Error()
	f := diagnosticAt(line, 0, "bad %s record: %s", TypeString(typ), strings.TrimPrefix(msg, "dns: "))
	var parse *dns.ParseError
	at := strings.LastIndex(msg, " at line: ")
	if !errors.As(err, &parse) || at < 0 || len(tokens) == 0 {
		return f
	}

	var l, col int
	if _, err := fmt.Sscanf(msg[at:], " at line: %d:%d", &l, &col); err != nil {
		return f
	}

	k := 0
	for k+1 < len(tokens) && starts[k+1] < col {
		k++
	}

	msg = strings.TrimPrefix(msg[:at], "dns: ")
	msg = strings.TrimSuffix(msg, `: "\n"`)
	return tokens[k].errorf("bad %s record: %s", TypeString(typ), excerpt(msg))
}

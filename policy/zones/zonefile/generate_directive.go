package zonefile

import (
	"fmt"
	"strconv"
	"strings"
)

// generate executes "$GENERATE start-stop[/step] owner [TTL] [class] type data" as BIND does. In the owner and all
// later fields, $ stands for the iterator, ${offset,width,base} for the iterator offset and padded, and \$ or $$ for a
// dollar sign. Quoted data is parsed as the record's fields. BIND requires those quotes for several fields, but here
// they are optional.
//
// The range is checked against the limits before any record is generated.
func (p *parser) generate(name token, args []token) {
	if len(args) < 4 {
		p.fail(name.errorf("$GENERATE needs a range, an owner, a type and data"))
		return
	}

	rng, f := parseRange(args[0])
	tally := p.limits.Tally
	if f == nil && rng.count() > int64(p.limits.Generate-tally.generated) {
		f = args[0].errorf("$GENERATE %s creates %d records; the limit is %d per file, and earlier lines created %d",
			excerpt(args[0].text), rng.count(), p.limits.Generate, tally.generated)
		if p.generatedBefore > 0 {
			f.msg += ", counting earlier zones of this request; send the zones in separate requests"
		}
		tally.full = true
	}

	if f != nil {
		p.fail(f)
		return
	}

	tally.generated += int(rng.count())
	templates := make([]template, len(args)-1)
	for i, t := range args[1:] {
		if templates[i], f = parseTemplate(t); f != nil {
			p.fail(f)
			return
		}
	}

	for i := rng.start; i <= rng.stop && !p.stop; i += rng.step {
		if f := p.generateOne(name, templates, i); f != nil {
			f.msg += fmt.Sprintf(" (made by $GENERATE for %d)", i)
			p.fail(f)
			return // the remaining records would most likely fail the same way
		}
	}
}

// generateOne adds the record for iterator value i.
func (p *parser) generateOne(name token, templates []template, i int64) *diagnostic {
	tokens := make([]token, len(templates))
	size := 0
	for k, t := range templates {
		var f *diagnostic
		if tokens[k], f = t.expand(i, p.limits.LineBytes-size); f != nil {
			return f
		}
		size += len(tokens[k].text) + 1
	}

	tally := p.limits.Tally
	tally.text += int64(size)
	if tally.text > p.limits.Bytes {
		p.stop, tally.full = true, true
		return name.errorf("$GENERATE makes more text than the limit of %d bytes", p.limits.Bytes)
	}

	owner, f := p.parseOwner(tokens[0])
	if f != nil {
		return f
	}

	if last := len(tokens) - 1; tokens[last].quoted {
		if h, f := parseHeader(tokens[1:]); f == nil && len(h.rest) == 1 {
			if tokens, f = unquote(tokens); f != nil {
				return f
			}
		}
	}
	return p.record(owner, tokens[1:])
}

// unquote replaces the last token, a string, with the fields written in it.
func unquote(tokens []token) ([]token, *diagnostic) {
	last := tokens[len(tokens)-1]
	inner := lexer{line: last.line}
	fields, f := inner.tokenize(nil, strings.ReplaceAll(last.text, `\"`, `"`))
	if f == nil && inner.depth > 0 {
		f = inner.open
	}
	if f != nil {
		return nil, last.errorf("%s", f.msg)
	}

	tokens = tokens[: len(tokens)-1 : len(tokens)-1]
	for _, t := range fields {
		t.col = last.col
		tokens = append(tokens, t)
	}
	return tokens, nil
}

// intRange is the sequence start, start+step, ... up to stop.
type intRange struct{ start, stop, step int64 }

// count returns the number of values in the range.
func (r intRange) count() int64 { return (r.stop-r.start)/r.step + 1 }

// parseRange parses the start-stop[/step] argument of $GENERATE.
func parseRange(t token) (intRange, *diagnostic) {
	number := func(s string) (int64, bool) {
		v, err := strconv.ParseUint(s, 10, 31)
		return int64(v), err == nil
	}
	text, step, hasStep := strings.Cut(t.text, "/")
	start, stop, ok := strings.Cut(text, "-")
	r := intRange{step: 1}
	var ok1, ok2 bool
	r.start, ok1 = number(start)
	r.stop, ok2 = number(stop)
	ok3 := true
	if hasStep {
		r.step, ok3 = number(step)
	}
	if !ok || !ok1 || !ok2 || !ok3 || t.quoted || r.step < 1 || r.start > r.stop {
		return r, t.errorf("bad $GENERATE range %q: start-stop or start-stop/step is needed, start no larger than stop, all up to 2147483647", excerpt(t.text))
	}

	return r, nil
}

// A template is a $GENERATE token with placeholders for the iterator.
type template struct {
	token
	parts []templatePart
}

// A templatePart is fixed text or, if verb is set, a placeholder with its format.
type templatePart struct {
	text   string
	offset int64
	width  int
	verb   byte // d o x X n N
}

// parseTemplate splits a $GENERATE token into fixed text and placeholders.
func parseTemplate(t token) (template, *diagnostic) {
	out := template{token: t}
	fixed := strings.Builder{}
	for i := 0; i < len(t.text); i++ {
		c := t.text[i]
		switch {
		case c == '\\' && i+1 < len(t.text):
			fixed.WriteString(t.text[i : i+2])
			i++
		case c != '$':
			fixed.WriteByte(c)
		case strings.HasPrefix(t.text[i:], "$$"):
			fixed.WriteByte('$')
			i++
		default:
			v := templatePart{verb: 'd'}
			if strings.HasPrefix(t.text[i:], "${") {
				body, _, closed := strings.Cut(t.text[i+2:], "}")
				var ok bool
				if v, ok = parseModifier(body); !ok || !closed {
					return out, t.errorf("bad $GENERATE modifier %q: ${offset,width,base} is needed, width up to 255, base one of d o x X n N", excerpt(t.text[i:]))
				}
				i += len(body) + 2
			}

			out.parts = append(out.parts, templatePart{text: fixed.String()}, v)
			fixed.Reset()
		}
	}

	out.parts = append(out.parts, templatePart{text: fixed.String()})
	return out, nil
}

// parseModifier parses the offset,width,base between the braces of a placeholder.
func parseModifier(body string) (templatePart, bool) {
	p := templatePart{verb: 'd'}
	fields := strings.Split(body, ",")
	offset, err := strconv.ParseInt(fields[0], 10, 32)
	p.offset = offset
	if err != nil || len(fields) > 3 {
		return p, false
	}

	if len(fields) > 1 {
		w, err := strconv.ParseUint(fields[1], 10, 8)
		if err != nil {
			return p, false
		}
		p.width = int(w)
	}

	if len(fields) == 3 {
		if len(fields[2]) != 1 || !strings.Contains("doxXnN", fields[2]) {
			return p, false
		}
		p.verb = fields[2][0]
	}
	return p, true
}

// expand substitutes the iterator value i. The result may have at most maxLen bytes.
func (t template) expand(i int64, maxLen int) (token, *diagnostic) {
	var b strings.Builder
	for _, p := range t.parts {
		b.WriteString(p.text)
		v := i + p.offset
		switch {
		case p.verb == 0:
		case v < 0 && p.verb != 'd':
			return token{}, t.errorf("adding the offset in ${offset,width,base} to the $GENERATE counter gives %d, which cannot be written in base %c; only base d (decimal) allows negative numbers", v, p.verb)
		case p.verb == 'n' || p.verb == 'N':
			b.WriteString(nibbles(v, p.width, p.verb))
		default:
			fmt.Fprintf(&b, "%0*"+string(p.verb), p.width, v)
		}

		if b.Len() > maxLen {
			return token{}, t.errorf("the record is longer than the limit of a line")
		}
	}

	out := t.token
	out.text = b.String()
	return out, nil
}

// nibbles formats v as dot-separated hex digits, lowest first, as in ip6.arpa. width counts the characters including
// the dots.
func nibbles(v int64, width int, verb byte) string {
	digits := "0123456789abcdef"
	if verb == 'N' {
		digits = "0123456789ABCDEF"
	}

	var b []byte
	for {
		b = append(b, digits[v&15])
		v >>= 4
		width--
		if width > 0 || v != 0 {
			b = append(b, '.')
			width--
		}
		if v == 0 && width <= 0 {
			return string(b)
		}
	}
}

package zonefile

import (
	"bufio"
	"errors"
	"io"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A token is a word or quoted string, with its escapes intact.
type token struct {
	text          string
	quoted        bool
	glued         bool // no white space precedes it: key="value" is a word and a glued string
	beforeComment bool // a comment starts directly after it
	line, col     int
}

// errorf returns a diagnostic at the token's position.
func (t token) errorf(format string, args ...any) *diagnostic {
	f := diagnosticAt(t.line, t.col, format, args...)
	for _, a := range args {
		err, _ := a.(error)
		if e, ok := errors.AsType[noOriginError](err); ok {
			f.noOrigin = message.NewSentence(e.Error(), message.RelativeName, e.name)
		}
	}
	return f
}

// An entry is a record or directive: everything up to a line end outside parentheses.
type entry struct {
	tokens        []token
	inheritsOwner bool // starts with white space, so it inherits the previous owner
	line          int
}

// A lexer splits a master file into entries.
type lexer struct {
	r         *bufio.Reader
	lineBytes int
	bytesLeft int64
	maxBytes  int64 // the limit on the file's size, for the error message
	line      int
	ended     bool

	depth     int         // number of open parentheses
	open      *diagnostic // the error to report if the outermost parenthesis is never closed
	entryText int
	tokens    []token // the last entry's tokens, whose buffer is reused
}

func newLexer(r io.Reader, limits Limits) *lexer {
	return &lexer{
		r:         bufio.NewReaderSize(r, limits.LineBytes+3),
		lineBytes: limits.LineBytes,
		bytesLeft: limits.Bytes,
		maxBytes:  limits.Bytes,
	}
}

// newTextLexer returns a lexer for a short text, with a buffer of that size.
func newTextLexer(text string) *lexer {
	n := max(1, len(text))
	return newLexer(strings.NewReader(text), Limits{Bytes: int64(n), LineBytes: min(n, maxEntry)})
}

// next returns the next non-empty entry. An error affects only that entry, unless l.ended is set and nothing more can
// be read. At the end of the file next returns neither tokens nor an error. The tokens are valid until the following
// call.
func (l *lexer) next() (entry, *diagnostic) {
	e := entry{tokens: l.tokens[:0]}
	for !l.ended {
		text, f := l.readLine()
		if f != nil {
			l.ended, l.depth = true, 0
			return entry{}, f
		}
		if l.depth == 0 {
			e = entry{tokens: e.tokens[:0], line: l.line, inheritsOwner: text != "" && isSpace(text[0])}
			l.entryText = 0
		}

		if e.tokens, f = l.tokenize(e.tokens, text); f != nil {
			// Inside parentheses, the start of the next record cannot be found.
			l.ended = l.ended || l.depth > 0
			l.depth = 0
			return entry{}, f
		}

		if l.depth == 0 && len(e.tokens) > 0 {
			l.tokens = e.tokens
			return e, nil
		}
	}

	return entry{}, l.unclosed()
}

// unclosed returns the error for a parenthesis that is still open at the end of the file. It does so only once.
func (l *lexer) unclosed() *diagnostic {
	if l.depth == 0 {
		return nil
	}
	l.depth = 0
	return l.open
}

// readLine returns the next line without its terminator. It sets l.ended at the end of the file.
func (l *lexer) readLine() (string, *diagnostic) {
	raw, err := l.r.ReadSlice('\n')
	l.line++
	l.bytesLeft -= int64(len(raw))
	if l.bytesLeft < 0 {
		return "", diagnosticAt(l.line, 0, "the file is larger than the limit of %d bytes; raise the limit or split the zone", l.maxBytes)
	}

	switch {
	case err == nil:
		raw = raw[:len(raw)-1]
		if n := len(raw); n > 0 && raw[n-1] == '\r' {
			raw = raw[:n-1]
		}
	case err == io.EOF:
		l.ended = true
	case !errors.Is(err, bufio.ErrBufferFull):
		return "", diagnosticAt(l.line, 0, "the file cannot be read any further: %v", err)
	}

	if len(raw) > l.lineBytes {
		return "", diagnosticAt(l.line, 0, "the line is longer than the limit of %d bytes; break the record over several lines with parentheses", l.lineBytes)
	}

	text := strings.TrimPrefix(string(raw), "\ufeff") // concatenated files have byte order marks in the middle too
	if strings.Contains(text, noBreak) || strings.Contains(text, "\x00") {
		text = plainSpaces(text)
	}
	return text, nil
}

// noBreak is the no-break space, which often comes with text copied from web pages.
const noBreak = "\u00a0"

// plainSpaces replaces no-break spaces and NUL padding outside quotes with as many bytes of ordinary spaces.
func plainSpaces(text string) string {
	b, quoted := []byte(text), false
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '\\':
			i++
		case text[i] == '"':
			quoted = !quoted
		case quoted:
		case text[i] == 0:
			b[i] = ' '
		case strings.HasPrefix(text[i:], noBreak):
			b[i], b[i+1] = ' ', ' '
		}
	}

	return string(b)
}

// tokenize appends the tokens of one line, and tracks open parentheses.
func (l *lexer) tokenize(tokens []token, text string) ([]token, *diagnostic) {
	glued := false
	for i := 0; i < len(text); {
		switch c := text[i]; {
		case isSpace(c):
			glued = false
			i++
		case c == ';':
			if glued {
				tokens[len(tokens)-1].beforeComment = true
			}
			return tokens, nil
		case c == '(':
			if l.depth == 0 {
				l.open = diagnosticAt(l.line, i+1, "this parenthesis is never closed")
			}
			l.depth++
			glued = false
			i++
		case c == ')':
			if l.depth == 0 {
				return tokens, diagnosticAt(l.line, i+1, "this closing parenthesis has no opening one")
			}
			l.depth--
			glued = false
			i++
		default:
			t, n, f := scanToken(text, i)
			if f != nil {
				f.line = l.line
				return tokens, f
			}

			t.glued, t.line = glued, l.line
			tokens = append(tokens, t)
			l.entryText += len(t.text) + 1
			if l.entryText > maxEntry {
				l.ended = true
				return tokens, t.errorf("the record has more than %d bytes of text; no RDATA needs that", maxEntry)
			}

			glued = true
			i += n
		}
	}

	return tokens, nil
}

// scanToken returns the word or quoted string at text[at:], and its length in bytes.
func scanToken(text string, at int) (token, int, *diagnostic) {
	t := token{col: at + 1, quoted: text[at] == '"'}
	start, i := at, at
	if t.quoted {
		start, i = at+1, at+1
	}

	for ; i < len(text); i++ {
		c := text[i]
		if c == '\\' {
			i++
			if i == len(text) {
				return t, 0, diagnosticAt(0, i, "a backslash ends the line; write \\\\ for a backslash itself")
			}
			continue
		}

		if t.quoted && c == '"' {
			t.text = text[start:i]
			return t, i + 1 - at, nil
		}
		if !t.quoted && (isSpace(c) || c == ';' || c == '(' || c == ')' || c == '"') {
			break
		}
	}

	if t.quoted {
		return t, 0, diagnosticAt(0, at+1, "this quote is not closed on its line")
	}

	t.text = text[start:i]
	return t, i - at, nil
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\r' || c == '\v' || c == '\f' }

package document

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// firstError returns an error in the lines before that of e, or else e. After a bracket that is not closed, the scanner
// runs ahead of the parser, and may fail hundreds of lines later.
func firstError(e *yaml.LoadError, text []byte) *yaml.LoadError {
	if e.Stage != yaml.ScannerStage {
		return e
	}

	rest := text
	for range e.Mark.Line - 1 {
		_, rest, _ = bytes.Cut(rest, []byte("\n"))
	}

	_, err := loadYAML(text[:len(text)-len(rest)], false)
	first, ok := errors.AsType[*yaml.LoadError](err)
	if ok && (first.Mark.Line < e.Mark.Line || e.Message == misplacedColon) { // a colon ends what was left open before it
		return first
	}
	return e
}

const misplacedColon = "mapping values are not allowed in this context"

var unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced$`)

// syntaxProblem turns a YAML library error into a problem with a line and advice.
func syntaxProblem(e *yaml.LoadError, data []byte) *apierr.Problem {
	// At the end of the text, the library sees one line more.
	last := 1 + bytes.Count(bytes.TrimSuffix(data, []byte("\n")), []byte("\n"))
	reached := min(e.Mark.Line, last)
	begun := min(cmp.Or(e.ContextMark.Line, reached), last)

	msg := e.Message
	switch alias := unknownAnchor.FindStringSubmatch(msg); {
	case alias != nil && anchorName.MatchString(alias[1]):
		return &apierr.Problem{Line: reached, Column: e.Mark.Column, Message: fmt.Sprintf("alias *%s has no anchor before it; define &%[1]s first, or put the value in quotes", alias[1])}
	case alias != nil, strings.HasPrefix(msg, "did not find expected alphabetic or numeric character"):
		return &apierr.Problem{Line: reached, Message: unquotedAnchor}
	case strings.Contains(msg, "',' or"):
		return &apierr.Problem{Line: begun, Message: "a bracket that opens here is not closed, or a comma is missing in it: " + msg + " by line " + strconv.Itoa(reached)}
	case strings.HasPrefix(msg, "did not find expected key"), strings.HasPrefix(msg, "did not find expected '-'"):
		return &apierr.Problem{Line: reached, Message: fmt.Sprintf("%s: this line does not fit the block that starts on or before line %d; check the indentation", msg, begun)}
	case strings.Contains(msg, "cannot start any token"):
		return &apierr.Problem{Line: begun, Message: msg + ": put the value in quotes, and indent with spaces, not tabs"}
	case msg == misplacedColon:
		return &apierr.Problem{Line: begun, Message: msg + ": check the indentation, and put a value with \": \" in it in quotes"}
	case strings.HasPrefix(msg, "found unexpected end of stream"):
		return &apierr.Problem{Line: begun, Message: msg + ": a closing quote is missing"}
	case strings.HasPrefix(msg, "found unknown escape"):
		return &apierr.Problem{Line: reached, Column: e.Mark.Column, Message: msg + ": double the backslash, or remove it if it is before a single quote"}
	case strings.HasPrefix(msg, "did not find expected node content"):
		return &apierr.Problem{Line: begun, Message: msg + ": a value is missing, or this line is inside brackets and must be indented further"}
	case strings.HasPrefix(msg, "found a comment without"):
		return &apierr.Problem{Line: reached, Column: e.Mark.Column, Message: msg + ": put a space before the #"}
	}

	return &apierr.Problem{Line: begun, Message: msg}
}

// hiddenCauses are mistakes that YAML's syntax errors do not name. The first group of each pattern matches the mistake.
var hiddenCauses = []struct {
	pattern *regexp.Regexp
	after   int // how many lines after the error it may be
	message string
}{
	{regexp.MustCompile("(\u00a0)"), math.MaxInt, "found a no-break space (U+00A0), probably pasted from a web page; replace it with a normal space"},
	{regexp.MustCompile("^(\ufeff)"), 0, "found a byte-order mark inside the text, probably because files were joined; save them as UTF-8 without one"},
	{regexp.MustCompile(`^[^"'#]*?(\[[[:xdigit:].]*:[[:xdigit:]:.]*\]:\d)`), 0, `an IPv6 address in brackets needs quotes, as in "[::1]:53"`},
}

// hiddenCause returns the first of hiddenCauses that is near a syntax error in the given line, or nil.
func hiddenCause(data []byte, errorLine int) *apierr.Problem {
	for _, cause := range hiddenCauses {
		n := 0
		for line := range bytes.Lines(data) {
			n++
			if n < errorLine-1 || n-errorLine > cause.after {
				continue
			}
			if at := cause.pattern.FindSubmatchIndex(line); at != nil {
				return &apierr.Problem{Line: n, Column: 1 + utf8.RuneCount(line[:at[2]]), Message: cause.message}
			}
		}
	}
	return nil
}

const unquotedAnchor = `a value that starts with * or & is an alias or an anchor; put it in quotes, as in "*.example.com"`

var anchorName = regexp.MustCompile(`^[\w-]+$`)

// checkAnchors refuses an anchor with punctuation in its name. It is more likely the first word of a value such as
// "&a=b c", which would lose that word.
func checkAnchors(nodes []*yaml.Node) *apierr.Problem {
	for _, n := range nodes {
		if n.Anchor != "" && !anchorName.MatchString(n.Anchor) {
			return problemAt(n, unquotedAnchor)
		}
		if p := checkAnchors(n.Content); p != nil {
			return p
		}
	}
	return nil
}

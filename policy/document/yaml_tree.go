package document

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"go.yaml.in/yaml/v4/plugin/aliasdata"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// parseWith parses a text into a tree, which is nil if the text is empty. JSON has its own parser: nearly every JSON
// text is YAML too, but not one with escaped characters outside the basic plane, or with very long keys.
// tree holds the options and the memory budget.
func parseWith(data []byte, tree *jsonParser) (*yaml.Node, *apierr.Problem) {
	if len(data) > MaxSize {
		return nil, &apierr.Problem{Message: fmt.Sprintf("the document is %d bytes long; the limit is %d: apply it in parts, which are merged by name", len(data), MaxSize)}
	}

	data, err := textfile.Decode(data, "")
	if err != nil {
		return nil, &apierr.Problem{Message: err.Error()}
	}

	if json.Valid(data) && utf8.Valid(data) {
		if root := tree.parse(data); tree.err == nil {
			return root, nil
		}
	} else if p := checkText(data); p != nil {
		return nil, p
	} else if tree.reserveYAML(data) {
		return tree.readYAML(data)
	}

	return nil, &apierr.Problem{Message: tree.err.Error()}
}

// readYAML parses a YAML text into one tree without aliases, which is nil if the text is empty.
func (p *jsonParser) readYAML(data []byte) (*yaml.Node, *apierr.Problem) {
	docs, problem := parseYAML(data)
	if problem == nil && !p.keepAliases {
		problem = expandAliases(docs, &p.meter)
	}

	switch {
	case problem != nil || len(docs) == 0:
		return nil, problem
	case p.joins:
		return joinDocuments(docs)
	case len(docs) > 1:
		return nil, problemAt(docs[1], `a second document begins here, but this file can hold only one YAML document; remove the "---" separator and put everything into one`)
	}
	return docs[0], nil
}

// checkText finds characters that YAML does not allow (YAML 1.2 section 5.1). The YAML scanner would reject them too,
// but without a position.
func checkText(data []byte) *apierr.Problem {
	line, column := 1, 1
	for i := 0; i < len(data); {
		c, size := rune(data[i]), 1
		if c >= utf8.RuneSelf {
			c, size = utf8.DecodeRune(data[i:])
		}

		switch {
		case c == utf8.RuneError && size == 1:
			return &apierr.Problem{Line: line, Column: column, Message: fmt.Sprintf("byte 0x%02x is not UTF-8 text; save the file as UTF-8", data[i])}
		case c < ' ' && c != '\t' && c != '\n' && c != '\r', c >= 0x7f && c < 0xa0 && c != 0x85, c == 0xfffe, c == 0xffff:
			return &apierr.Problem{Line: line, Column: column, Message: fmt.Sprintf("control character %U; write it as an escape in double quotes", c)}
		}

		i += size
		column++
		if c == '\n' {
			line, column = line+1, 1
		}
	}

	return nil
}

// RawTree parses YAML or JSON into a tree, which is nil if the text is empty. It leaves aliases and merge keys to the
// caller, who must bound their expansion. The error is a *apierr.Error of kind Invalid with the line.
func RawTree(data []byte, file string) (*yaml.Node, error) {
	return parseFile(data, file, &jsonParser{keepAliases: true})
}

func parseFile(data []byte, file string, parser *jsonParser) (*yaml.Node, error) {
	root, p := parseWith(data, parser)
	if p == nil {
		return root, nil
	}
	p.File = file
	return nil, apierr.Problems{*p}.Err("the file cannot be read")
}

// hiddenCauses are mistakes that YAML's syntax errors do not name. The first group of each pattern matches the mistake.
var hiddenCauses = []struct {
	pattern *regexp.Regexp
	after   int // how many lines after the error it may be
	message string
}{
	{regexp.MustCompile("(\u00a0)"), math.MaxInt, "found a no-break space (U+00A0), probably pasted from a web page; replace it with a normal space"},
	{regexp.MustCompile("^(\ufeff)"), 0, "found a byte-order mark, as where files were joined; save them as UTF-8 without one"},
	{regexp.MustCompile(`^[^"'#]*?(\[[[:xdigit:].]*:[[:xdigit:]:.]*\]:\d)`), 0, `an IPv6 address in brackets needs quotes, as in "[::1]:53"`},
}

// parseYAML is like scanYAML, but blames a syntax error on one of hiddenCauses if it is near.
func parseYAML(data []byte) ([]*yaml.Node, *apierr.Problem) {
	docs, p := scanYAML(data)
	if p == nil || p.Line == 0 {
		return docs, p
	}

	for _, cause := range hiddenCauses {
		n := 0
		for line := range bytes.Lines(data) {
			n++
			if n < p.Line-1 || n-p.Line > cause.after {
				continue
			}
			if at := cause.pattern.FindSubmatchIndex(line); at != nil {
				return nil, &apierr.Problem{Line: n, Column: 1 + utf8.RuneCount(line[:at[2]]), Message: cause.message}
			}
		}
	}
	return docs, p
}

// scanYAML parses a text into its YAML documents, and omits the empty ones.
func scanYAML(data []byte) ([]*yaml.Node, *apierr.Problem) {
	hide := canHide(data)
	text := forLibrary(data, hide)
	docs, err := loadYAML(text, hide)
	if e, ok := errors.AsType[*yaml.LoadError](err); ok {
		return nil, syntaxProblem(firstError(e, text), data)
	} else if err != nil {
		return nil, &apierr.Problem{Message: err.Error()}
	}
	return docs, checkAnchors(docs)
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

// loadYAML is like scanYAML, for a text from [forLibrary].
func loadYAML(text []byte, hidden bool) (docs []*yaml.Node, _ error) {
	sharedAnchors, err := aliasdata.New(aliasdata.WithStream(true)) // a document may use those of an earlier one
	if err != nil {
		return nil, err
	}

	loader, err := yaml.NewLoader(bytes.NewReader(text), yaml.WithV3Defaults(), yaml.WithPlugin(sharedAnchors))
	if err != nil {
		return nil, err
	}

	for {
		var doc yaml.Node
		if err := loader.Load(&doc); errors.Is(err, io.EOF) {
			return docs, nil
		} else if err != nil {
			return nil, err
		}

		fromLibrary(&doc, hidden)
		if root := doc.Content[0]; !isNull(root) {
			docs = append(docs, root)
		}
	}
}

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

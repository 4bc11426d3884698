package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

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

	data = textfile.Normalize(data)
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
			return &apierr.Problem{Line: line, Column: column, Message: fmt.Sprintf("byte 0x%02x is not UTF-8 text", data[i])}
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

// noBreakSpace often comes with text copied from web pages. YAML treats it as a letter.
const noBreakSpace = "\u00a0"

// parseYAML is like scanYAML, but blames a syntax error on a no-break space if there is one near or after it.
func parseYAML(data []byte) ([]*yaml.Node, *apierr.Problem) {
	docs, p := scanYAML(data)
	if p == nil || p.Line == 0 || !bytes.Contains(data, []byte(noBreakSpace)) {
		return docs, p
	}

	i := -1
	for line := range bytes.Lines(data) {
		i++
		if at := bytes.Index(line, []byte(noBreakSpace)); at >= 0 && i+2 >= p.Line {
			return nil, &apierr.Problem{Line: i + 1, Column: 1 + utf8.RuneCount(line[:at]), Message: "found a no-break space (U+00A0), probably pasted from a web page; replace it with a normal space"}
		}
	}
	return docs, p
}

// scanYAML parses a text into its YAML documents, and omits the empty ones.
func scanYAML(data []byte) (docs []*yaml.Node, p *apierr.Problem) {
	lines := &lineReader{rest: data}
	for dec := yaml.NewDecoder(lines); ; {
		var doc yaml.Node
		if err := dec.Decode(&doc); errors.Is(err, io.EOF) {
			return docs, nil
		} else if err != nil {
			return nil, syntaxProblem(err, lines.linesRead, data)
		}
		if root := doc.Content[0]; !isNull(root) {
			docs = append(docs, root)
		}
	}
}

// lineReader returns one line at a time, so that the scanner's position is known after a syntax error. The scanner
// itself reports only the line where the block began, which may be hundreds of lines earlier.
type lineReader struct {
	rest       []byte
	linesRead  int
	inDocument bool // no directive can come here
}

// Read returns at most one line and counts the lines read. It rewrites a %YAML 1.2 directive as 1.1.
func (d *lineReader) Read(p []byte) (int, error) {
	if len(d.rest) == 0 {
		return 0, io.EOF
	}

	line := d.rest
	if i := bytes.IndexByte(line, '\n'); i >= 0 {
		line = line[:i+1]
	}

	n := copy(p, line)

	// The library reads YAML 1.2 but rejects its directive.
	const directive = "%YAML 1.2"
	switch text := bytes.TrimSpace(p[:n]); {
	case !d.inDocument && bytes.HasPrefix(p[:n], []byte(directive)):
		p[len(directive)-1] = '1'
	case len(text) > 0 && text[0] != '#' && text[0] != '%':
		d.inDocument = !bytes.HasPrefix(line, []byte("..."))
	}

	if n == len(line) {
		d.linesRead++
	}

	d.rest = d.rest[n:]
	return n, nil
}

var (
	yamlError     = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)$`)
	unknownAnchor = regexp.MustCompile(`^unknown anchor '(.*)' referenced$`)
)

// syntaxProblem turns a YAML library error into a problem with a line and advice. reached is the number of lines that
// the scanner had read.
func syntaxProblem(err error, reached int, data []byte) *apierr.Problem {
	m := yamlError.FindStringSubmatch(err.Error())
	if m == nil {
		return &apierr.Problem{Message: err.Error()}
	}

	line, _ := strconv.Atoi(m[1]) // absent on the first line
	msg := m[2]
	if a := unknownAnchor.FindStringSubmatch(msg); a != nil {
		p := &apierr.Problem{Message: fmt.Sprintf("alias *%s has no anchor before it; define &%[1]s first, or put the value in quotes", a[1])}
		if i := bytes.Index(data, []byte("*"+a[1])); i >= 0 {
			p.Line = 1 + bytes.Count(data[:i], []byte("\n"))
			p.Column = 1 + utf8.RuneCount(data[bytes.LastIndexByte(data[:i], '\n')+1:i])
		}
		return p
	}

	// The library counts the lines of its parser from 0, those of its scanner from 1.
	// At the end of the text both see one line more.
	reached = max(reached, 1)
	begun := min(max(line, 1), reached)
	if strings.HasPrefix(msg, "did not find expected") && line > 0 {
		begun = min(line+1, reached)
	}

	switch {
	case strings.Contains(msg, "',' or"):
		return &apierr.Problem{Line: begun, Message: "a bracket that opens here is not closed, or a comma is missing in it: " + msg + " by line " + strconv.Itoa(reached)}
	case strings.HasPrefix(msg, "did not find expected key"), strings.HasPrefix(msg, "did not find expected '-'"):
		return &apierr.Problem{Line: reached, Message: fmt.Sprintf("%s: this line does not fit the block that starts on or before line %d; check the indentation", msg, begun)}
	case strings.HasPrefix(msg, "did not find expected alphabetic or numeric character"):
		return &apierr.Problem{Line: min(max(line, 1), reached), Message: "a value that starts with * or & is an alias or an anchor; put a wildcard name in quotes, as in \"*.example.com\""}
	case strings.Contains(msg, "cannot start any token"):
		return &apierr.Problem{Line: begun, Message: msg + ": put the value in quotes, and indent with spaces, not tabs"}
	case strings.HasPrefix(msg, "mapping values are not allowed"):
		return &apierr.Problem{Line: begun, Message: msg + ": check the indentation, and put a value with \": \" in it in quotes"}
	case strings.HasPrefix(msg, "found unexpected end of stream"):
		return &apierr.Problem{Line: begun, Message: msg + ": a closing quote is missing"}
	}

	return &apierr.Problem{Line: begun, Message: msg}
}

package document

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

// parseYAML parses a text into its YAML documents, and omits the empty ones.
func parseYAML(data []byte) ([]*yaml.Node, *apierr.Problem) {
	hide := canHide(data)
	text := forLibrary(data, hide)
	docs, err := loadYAML(text, hide)
	if e, ok := errors.AsType[*yaml.LoadError](err); ok {
		p := syntaxProblem(firstError(e, text), data)
		return nil, cmp.Or(hiddenCause(data, p.Line), p)
	} else if err != nil {
		return nil, &apierr.Problem{Message: err.Error()}
	}
	return docs, checkAnchors(docs)
}

// loadYAML is like parseYAML, for a text from [forLibrary].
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

package migrate

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// vscfValue is a value in vscf, gdnsd's configuration language: a string, an array or an ordered hash.
type vscfValue struct {
	at    position
	kind  byte // 's', '[' or '{'
	text  string
	list  []*vscfValue
	keys  []string
	items map[string]*vscfValue
}

const (
	maxNesting      = 64
	maxIncludeDepth = 16 // nesting depth of $include
)

// vscfParser parses one vscf file.
type vscfParser struct {
	file    string
	text    []byte
	pos     int
	line    int
	depth   int
	include func(path string) ([]*vscfValue, error) // nil if $include is not allowed
}

// readVSCF reads and parses a file and the files that it includes. depth counts the enclosing includes.
func readVSCF(file string, depth int) (*vscfValue, error) {
	text, err := os.ReadFile(file)
	if err == nil {
		text, err = textfile.Decode(text, file)
	}
	if err != nil {
		return nil, err
	}

	return parseVSCF(bytes.ReplaceAll(text, []byte(noBreakSpace), []byte("  ")), file, func(path string) ([]*vscfValue, error) {
		if depth >= maxIncludeDepth {
			return nil, fmt.Errorf("$include is nested more than %d deep", maxIncludeDepth)
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(filepath.Dir(file), path)
		}

		pattern := path
		info, err := os.Stat(path)
		if err == nil && info.IsDir() {
			pattern = filepath.Join(path, "*")
		}

		files, err := filepath.Glob(pattern)
		if err != nil {
			return nil, err
		}
		if len(files) == 0 && pattern == path {
			return nil, fmt.Errorf("$include{%s}: there is no such file", path)
		}

		var list []*vscfValue
		for _, f := range files {
			v, err := readVSCF(f, depth+1)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		return list, nil
	})
}

// parseVSCF parses a file's content: a hash without braces, or an array.
func parseVSCF(text []byte, file string, include func(string) ([]*vscfValue, error)) (*vscfValue, error) {
	r := &vscfParser{file: file, text: text, line: 1, include: include}
	r.skipSpace()
	v, err := &vscfValue{}, error(nil)
	if r.peek() == '[' {
		v, err = r.parseValue()
	} else {
		v, err = r.parseHash(0, r.position())
	}

	r.skipSpace()
	if err == nil && r.pos < len(r.text) {
		err = r.errorf("expected the end of the file, found %q", r.text[r.pos])
	}
	return v, err
}

// errorf returns a validation error at the current line.
func (r *vscfParser) errorf(format string, args ...any) error {
	p := apierr.Problem{File: r.file, Line: r.line, Message: fmt.Sprintf(format, args...)}
	return &apierr.Error{Kind: apierr.Invalid, Problems: []apierr.Problem{p}}
}

// position returns the file and line that the parser has reached.
func (r *vscfParser) position() position { return position{r.file, r.line} }

// peek returns the next byte, or 0 at the end.
func (r *vscfParser) peek() byte {
	if r.pos < len(r.text) {
		return r.text[r.pos]
	}
	return 0
}

// skipSpace skips white space and comments.
func (r *vscfParser) skipSpace() {
	for ; r.pos < len(r.text); r.pos++ {
		switch c := r.text[r.pos]; {
		case c == '\n':
			r.line++
		case c == ' ' || c == '\t' || c == '\r':
		case c == '#' || c == ';':
			for r.pos+1 < len(r.text) && r.text[r.pos+1] != '\n' {
				r.pos++
			}
		default:
			return
		}
	}
}

// skipComma skips white space and the optional comma after an item.
func (r *vscfParser) skipComma() {
	r.skipSpace()
	if r.peek() == ',' {
		r.pos++
		r.skipSpace()
	}
}

func (r *vscfParser) parseValue() (*vscfValue, error) {
	r.depth++
	if r.depth > maxNesting {
		return nil, r.errorf("hashes and arrays are nested more than %d deep", maxNesting)
	}
	defer func() { r.depth-- }()

	at := r.position()
	switch c := r.peek(); {
	case c == '{':
		r.pos++
		r.skipSpace()
		return r.parseHash('}', at)
	case c == '[':
		r.pos++
		v := &vscfValue{at: at, kind: '['}
		for r.skipSpace(); r.peek() != ']'; r.skipComma() {
			if r.pos == len(r.text) {
				r.line = at.line
				return nil, r.errorf("this [ is not closed")
			}
			item, err := r.parseValue()
			if err != nil {
				return nil, err
			}
			v.list = append(v.list, item)
		}

		r.pos++
		return v, nil
	case r.atInclude():
		list, err := r.parseInclude()
		if err == nil && len(list) != 1 {
			err = r.errorf("$include used as a value must match one file, not %d", len(list))
		}
		if err != nil {
			return nil, err
		}
		return list[0], nil
	}

	text, err := r.parseString()
	return &vscfValue{at: at, kind: 's', text: text}, err
}

// parseHash parses entries up to the closing byte, or to the end of the file if closing is 0.
func (r *vscfParser) parseHash(closing byte, at position) (*vscfValue, error) {
	v := &vscfValue{at: at, kind: '{', items: map[string]*vscfValue{}}
	add := func(key string, item *vscfValue) error {
		if v.items[key] != nil {
			return r.errorf("duplicate key %q; the first is on line %d", key, v.items[key].at.line)
		}
		v.keys = append(v.keys, key)
		v.items[key] = item
		return nil
	}

	for ; r.pos < len(r.text) && (closing == 0 || r.peek() != closing); r.skipComma() {
		if r.atInclude() {
			list, err := r.parseInclude()
			if err != nil {
				return nil, err
			}

			for _, in := range list {
				if in.kind != '{' {
					return nil, r.errorf("a file that $include merges into a hash must contain a hash (key => value pairs), not an array")
				}
				for _, k := range in.keys {
					if err := add(k, in.items[k]); err != nil {
						return nil, err
					}
				}
			}
			continue
		}

		key, err := r.parseString()
		if err != nil {
			return nil, err
		}

		r.skipSpace()
		if r.peek() != '=' {
			return nil, r.errorf("expected = or => after key %q", key)
		}

		r.pos++
		if r.peek() == '>' {
			r.pos++
		}

		r.skipSpace()
		item, err := r.parseValue()
		if err == nil {
			err = add(key, item)
		}
		if err != nil {
			return nil, err
		}
	}

	if closing != 0 {
		if r.pos == len(r.text) {
			r.line = v.at.line
			return nil, r.errorf("this { is not closed")
		}
		r.pos++
	}
	return v, nil
}

const includeKeyword = "$include{"

// atInclude reports whether an $include directive comes next.
func (r *vscfParser) atInclude() bool {
	return strings.HasPrefix(string(r.text[r.pos:min(len(r.text), r.pos+len(includeKeyword))]), includeKeyword)
}

// parseInclude parses an $include directive and returns the content of the files that it matches.
func (r *vscfParser) parseInclude() ([]*vscfValue, error) {
	r.pos += len(includeKeyword)
	r.skipSpace()
	path, err := r.parseString()
	if err != nil {
		return nil, err
	}

	r.skipSpace()
	if r.peek() != '}' {
		return nil, r.errorf("$include{%s is not closed with }", path)
	}

	r.pos++
	if r.include == nil {
		return nil, r.errorf("$include is not allowed here")
	}
	return r.include(path)
}

// parseString parses a quoted or unquoted string.
func (r *vscfParser) parseString() (string, error) {
	var b []byte
	quoted := r.peek() == '"'
	start, line := r.pos, r.line
	if quoted {
		r.pos++
	}

	for r.pos < len(r.text) {
		c := r.text[r.pos]
		switch {
		case quoted && c == '"':
			r.pos++
			return string(b), nil
		case !quoted && (strings.IndexByte(" \t\r\n][}{;#,\"=", c) >= 0 || (c == '$' && r.pos == start)):
			if r.pos == start {
				return "", r.errorf("expected a key or a value, found %q", c)
			}
			return string(b), nil
		case c == '\\':
			escaped, n := unescape(r.text[r.pos+1:])
			if n == 0 {
				return "", r.errorf("a backslash must be followed by one character, or by three digits up to 255")
			}
			b = append(b, escaped)
			r.pos += 1 + n
			continue
		case c == '\n':
			r.line++
		}

		b = append(b, c)
		r.pos++
	}

	if quoted || r.pos == start {
		r.line = line
		return "", r.errorf("the file ends within a value that begins here; check for a missing value or closing quote")
	}
	return string(b), nil
}

// unescape decodes the escape sequence after a backslash, and returns its byte and length. The length is 0 if it is
// invalid.
func unescape(text []byte) (c byte, n int) {
	switch {
	case len(text) == 0:
		return 0, 0
	case text[0] < '0' || text[0] > '9':
		return text[0], 1
	case len(text) < 3 || text[1] < '0' || text[1] > '9' || text[2] < '0' || text[2] > '9':
		return 0, 0
	}

	v := int(text[0]-'0')*100 + int(text[1]-'0')*10 + int(text[2]-'0')
	if v > 255 {
		return 0, 0
	}
	return byte(v), 3
}

// get returns a hash's item, or nil if it is missing or v is nil or not a hash.
func (v *vscfValue) get(key string) *vscfValue {
	if v == nil {
		return nil
	}
	return v.items[key]
}

// str returns a string's text, or "" if v is nil.
func (v *vscfValue) str() string {
	if v == nil {
		return ""
	}
	return v.text
}

// strs returns the strings of an array. A single value counts as an array of one.
func (v *vscfValue) strs() (list []string) {
	switch {
	case v == nil:
	case v.kind == '[':
		for _, i := range v.list {
			list = append(list, i.text)
		}
	default:
		list = append(list, v.text)
	}
	return list
}

// isTrue reports whether v is the string "true", in any case.
func (v *vscfValue) isTrue() bool { return v != nil && strings.EqualFold(v.text, "true") }

// keysExcept returns a hash's keys in order, omitting the given ones.
func (v *vscfValue) keysExcept(without ...string) (keys []string) {
	for _, k := range v.keys {
		if !slices.Contains(without, k) {
			keys = append(keys, k)
		}
	}
	return keys
}

package migrate

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// vscfValue is a value in vscf, gdnsd's configuration language: a string, an array or an ordered hash.
type value struct {
	at    place
	kind  byte // 's', '[' or '{'
	text  string
	list  []*value
	keys  []string
	items map[string]*value
}

const (
	maxNesting  = 64
	maxIncludes = 16 // nesting depth of $include
)

// vscfParser parses one vscf file.
type vscfReader struct {
	file    string
	text    []byte
	pos     int
	line    int
	depth   int
	include func(path string) ([]*value, error) // nil if $include is not allowed
}

// readVSCF reads and parses a file and the files that it includes. depth counts the enclosing includes.
func readVSCF(file string, depth int) (*value, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return parseVSCF(bytes.ReplaceAll(policy.PlainText(text), []byte(noBreak), []byte("  ")), file, func(path string) ([]*value, error) {
		if depth >= maxIncludes {
			return nil, fmt.Errorf("$include is nested more than %d deep", maxIncludes)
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
		var list []*value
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
func parseVSCF(text []byte, file string, include func(string) ([]*value, error)) (*value, error) {
	r := &vscfReader{file: file, text: text, line: 1, include: include}
	r.space()
	v, err := &value{}, error(nil)
	if r.peek() == '[' {
		v, err = r.value()
	} else {
		v, err = r.hash(0, r.here())
	}
	r.space()
	if err == nil && r.pos < len(r.text) {
		err = r.fail("expected the end of the file, found %q", r.text[r.pos])
	}
	return v, err
}

// errorf returns a validation error at the current line.
func (r *vscfReader) fail(format string, args ...any) error {
	p := policy.Problem{File: r.file, Line: r.line, Message: fmt.Sprintf(format, args...)}
	return &policy.Error{Kind: policy.Invalid, Problems: []policy.Problem{p}}
}

func (r *vscfReader) here() place { return place{r.file, r.line} }

// peek returns the next byte, or 0 at the end.
func (r *vscfReader) peek() byte {
	if r.pos < len(r.text) {
		return r.text[r.pos]
	}
	return 0
}

// skipSpace skips white space and comments.
func (r *vscfReader) space() {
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
func (r *vscfReader) comma() {
	r.space()
	if r.peek() == ',' {
		r.pos++
		r.space()
	}
}

func (r *vscfReader) value() (*value, error) {
	if r.depth++; r.depth > maxNesting {
		return nil, r.fail("nested more than %d deep", maxNesting)
	}
	defer func() { r.depth-- }()
	at := r.here()
	switch c := r.peek(); {
	case c == '{':
		r.pos++
		r.space()
		return r.hash('}', at)
	case c == '[':
		r.pos++
		v := &value{at: at, kind: '['}
		for r.space(); r.peek() != ']'; r.comma() {
			if r.pos == len(r.text) {
				r.line = at.line
				return nil, r.fail("this [ is not closed")
			}
			item, err := r.value()
			if err != nil {
				return nil, err
			}
			v.list = append(v.list, item)
		}
		r.pos++
		return v, nil
	case r.including():
		list, err := r.included()
		if err == nil && len(list) != 1 {
			err = r.fail("$include used as a value must match one file, not %d", len(list))
		}
		if err != nil {
			return nil, err
		}
		return list[0], nil
	}
	text, err := r.word()
	return &value{at: at, kind: 's', text: text}, err
}

// parseHash parses entries up to the closing byte, or to the end of the file if closing is 0.
func (r *vscfReader) hash(closing byte, at place) (*value, error) {
	v := &value{at: at, kind: '{', items: map[string]*value{}}
	add := func(key string, item *value) error {
		if v.items[key] != nil {
			return r.fail("duplicate key %q; the first is on line %d", key, v.items[key].at.line)
		}
		v.keys = append(v.keys, key)
		v.items[key] = item
		return nil
	}
	for ; r.pos < len(r.text) && (closing == 0 || r.peek() != closing); r.comma() {
		if r.including() {
			list, err := r.included()
			if err != nil {
				return nil, err
			}
			for _, in := range list {
				if in.kind != '{' {
					return nil, r.fail("the included file must be a hash, not an array")
				}
				for _, k := range in.keys {
					if err := add(k, in.items[k]); err != nil {
						return nil, err
					}
				}
			}
			continue
		}
		key, err := r.word()
		if err != nil {
			return nil, err
		}
		r.space()
		if r.peek() != '=' {
			return nil, r.fail("expected = or => after key %q", key)
		}
		r.pos++
		if r.peek() == '>' {
			r.pos++
		}
		r.space()
		item, err := r.value()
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
			return nil, r.fail("this { is not closed")
		}
		r.pos++
	}
	return v, nil
}

const includeWord = "$include{"

// atInclude reports whether an $include directive comes next.
func (r *vscfReader) including() bool {
	return strings.HasPrefix(string(r.text[r.pos:min(len(r.text), r.pos+len(includeWord))]), includeWord)
}

// parseInclude parses an $include directive and returns the content of the files that it matches.
func (r *vscfReader) included() ([]*value, error) {
	r.pos += len(includeWord)
	r.space()
	path, err := r.word()
	if err != nil {
		return nil, err
	}
	r.space()
	if r.peek() != '}' {
		return nil, r.fail("$include{%s is not closed with }", path)
	}
	r.pos++
	if r.include == nil {
		return nil, r.fail("$include is not allowed here")
	}
	return r.include(path)
}

// parseString parses a quoted or unquoted string.
func (r *vscfReader) word() (string, error) {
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
		case !quoted && (strings.IndexByte(" \t\r\n][}{;#,\"=", c) >= 0 || c == '$' && r.pos == start):
			if r.pos == start {
				return "", r.fail("expected a key or a value, found %q", c)
			}
			return string(b), nil
		case c == '\\':
			escaped, n := unescape(r.text[r.pos+1:])
			if n == 0 {
				return "", r.fail("a backslash must be followed by one character, or by three digits up to 255")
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
		return "", r.fail("the file ends within a value that begins here")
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
func (v *value) get(key string) *value {
	if v == nil {
		return nil
	}
	return v.items[key]
}

// str returns a string's text, or "" if v is nil.
func (v *value) str() string {
	if v == nil {
		return ""
	}
	return v.text
}

// strs returns the strings of an array. A single value counts as an array of one.
func (v *value) strs() (list []string) {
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
func (v *value) truth() bool { return v != nil && strings.EqualFold(v.text, "true") }

// keysExcept returns a hash's keys in order, omitting the given ones.
func (v *value) rest(without ...string) (keys []string) {
	for _, k := range v.keys {
		if !slices.Contains(without, k) {
			keys = append(keys, k)
		}
	}
	return keys
}

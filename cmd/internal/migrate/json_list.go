package migrate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy/base/textfile"
)

// jsonValue is an undecoded JSON value and its position.
type jsonValue struct {
	at   position
	key  string // in the enclosing object, if any
	text []byte
}

// jsonText returns the text of a JSON file. It must be UTF-8, because encoding/json silently replaces other bytes.
func jsonText(data []byte, file string) ([]byte, error) {
	text, err := textfile.Decode(data, file)
	for i, line := range bytes.Split(text, []byte("\n")) {
		if !utf8.Valid(line) {
			return nil, fmt.Errorf("%s:%d: the line is not UTF-8 text; save the file as UTF-8", file, i+1)
		}
	}
	return text, err
}

// jsonValues splits a file into its top-level values, such as the concatenated pages of a list.
func jsonValues(text []byte, file string) ([]jsonValue, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	list, err := jsonValue{at: position{file, 1}, text: text}.split(d, false)
	if rest := bytes.TrimLeft(text[d.InputOffset():], " \t\r\n"); err == nil && len(rest) > 0 {
		return nil, fmt.Errorf("%s:%d: invalid JSON: unmatched %c", file, 1+bytes.Count(text[:len(text)-len(rest)], []byte("\n")), rest[0])
	}
	return list, err
}

func (v jsonValue) isObject() bool { return v.text[0] == '{' }
func (v jsonValue) isArray() bool  { return v.text[0] == '[' }

// children returns the members of an object or the elements of an array.
func (v jsonValue) children() []jsonValue {
	d := json.NewDecoder(bytes.NewReader(v.text))
	_, _ = d.Token() // the syntax was checked when v was split off
	list, _ := v.split(d, v.isObject())
	return list
}

// split returns the values that remain at the current level of d, which reads v.text.
func (v jsonValue) split(d *json.Decoder, keyed bool) (list []jsonValue, err error) {
	at, counted := v.at, 0
	advance := func(offset int) {
		at.line += bytes.Count(v.text[counted:offset], []byte("\n"))
		counted = offset
	}
	for d.More() {
		var key json.Token
		if keyed {
			if key, err = d.Token(); err != nil {
				return nil, err
			}
		}

		var raw json.RawMessage
		if err := d.Decode(&raw); err != nil {
			rest := v.text[d.InputOffset():]
			if syntax := new(json.SyntaxError); errors.As(json.Unmarshal(rest, &raw), &syntax) {
				advance(len(v.text) - len(rest) + max(0, int(syntax.Offset)-1))
			}
			return nil, fmt.Errorf("%s:%d: invalid JSON: %w", at.file, at.line, err)
		}

		advance(int(d.InputOffset()) - len(raw))
		name, _ := key.(string)
		list = append(list, jsonValue{at, name, raw})
	}

	return list, nil
}

// element is a pointer to a struct that embeds origin.
type element[T any] interface {
	*T
	setOrigin(origin)
}

// decodeElements decodes JSON objects, and records the position and unknown fields of each.
func decodeElements[T any, P element[T]](values []jsonValue) ([]T, error) {
	list := make([]T, len(values))
	for i, v := range values {
		var generic any
		err := errors.Join(json.Unmarshal(v.text, &list[i]), json.Unmarshal(v.text, &generic))
		wrong := new(json.UnmarshalTypeError)
		if !v.isObject() {
			err = errors.New("expected an object")
		} else if errors.As(err, &wrong) {
			err = fmt.Errorf("%s cannot be a JSON %s: the value of this field has the wrong type", wrong.Field, wrong.Value)
		}

		if err != nil {
			return nil, fmt.Errorf("%s:%d: in the entry that starts here: %w", v.at.file, v.at.line, err)
		}
		P(&list[i]).setOrigin(origin{v.at, unknownFields(generic, reflect.TypeFor[T](), "")})
	}

	return list, nil
}

// jsonObjects returns the objects of a file, which are at the top level or in top-level arrays. It returns no objects
// if the file holds anything else.
func jsonObjects(text []byte, file string) (list []jsonValue, err error) {
	if start := bytes.TrimSpace(text); len(start) == 0 || (start[0] != '{' && start[0] != '[') {
		return nil, nil
	}

	values, err := jsonValues(text, file)
	for _, v := range values {
		if v.isArray() {
			list = append(list, v.children()...)
		} else {
			list = append(list, v)
		}
	}

	for _, v := range list {
		if !v.isObject() {
			return nil, nil
		}
	}
	return list, err
}

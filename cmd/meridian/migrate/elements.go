package migrate

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/meridian-gtm/meridian/policy"
)

// awsListReader reads the elements of the list under key in the JSON output of the aws command. A file holds one page,
// or several that are concatenated or in an array.
type pages[T any] struct {
	text      []byte
	file, key string
	put       func(*T, place)
	d         *json.Decoder
	list      []T
	objects   int
	found     bool
	more      string // the key by which the last page announced more pages, if any
}

// readAWSList returns the elements listed under key in all pages of text. It calls setPosition with each element and
// its position, and notes a truncated export.
func elements[T any](b *builder, text []byte, file, key string, put func(*T, place)) ([]T, error) {
	text = policy.PlainText(text)
	r := &pages[T]{text: text, file: file, key: key, put: put, d: json.NewDecoder(bytes.NewReader(text))}
	for ended := false; !ended; {
		t, err := r.d.Token()
		switch {
		case errors.Is(err, io.EOF) && r.objects > 0:
			ended = true
		case t == json.Delim('{'):
			if err := r.page(); err != nil {
				return nil, err
			}
		case t != json.Delim('[') && t != json.Delim(']'):
			return nil, fmt.Errorf("%s: expected a JSON object with %q, as printed by the aws command", file, key)
		}
	}
	if !r.found {
		return nil, fmt.Errorf("%s: no %q list found; use the output of the aws command", file, key)
	}
	if r.more != "" {
		b.left(place{file: file}, "%s is truncated (%s is set); export it again without --max-items and --no-paginate, or append the remaining pages", key, r.more)
	}
	return r.list, nil
}

// lineAt returns the line number of a byte offset.
func (r *pages[T]) line(offset int64) int { return 1 + bytes.Count(r.text[:offset], []byte("\n")) }

// errorAtLine prefixes err with the file and the decoder's current line.
func (r *pages[T]) fail(err error) error {
	return fmt.Errorf("%s:%d: %w", r.file, r.line(r.d.InputOffset()), err)
}

// readPage reads one JSON object, after its opening brace.
func (r *pages[T]) page() error {
	r.objects, r.more = r.objects+1, ""
	for r.d.More() {
		k, err := r.d.Token()
		if err != nil {
			return r.fail(err)
		}
		if k == r.key {
			if err := r.elements(); err != nil {
				return err
			}
			continue
		}
		var value any
		if err := r.d.Decode(&value); err != nil {
			return r.fail(err)
		}
		if k == "IsTruncated" && value == true || k == "NextToken" && value != nil {
			r.more = fmt.Sprint(k)
		}
	}
	if _, err := r.d.Token(); err != nil {
		return r.fail(err)
	}
	return nil
}

// readElements reads the array under r.key and appends its elements to r.list.
func (r *pages[T]) elements() error {
	if t, err := r.d.Token(); err != nil || t != json.Delim('[') {
		return r.fail(fmt.Errorf("%s is not a list", r.key))
	}
	for r.found = true; r.d.More(); {
		before := r.text[r.d.InputOffset():]
		skip := len(before) - len(bytes.TrimLeft(before, " \t\r\n,"))
		at := place{r.file, r.line(r.d.InputOffset() + int64(skip))}
		var v T
		if err := r.d.Decode(&v); err != nil {
			return fmt.Errorf("%s:%d: in the entry that starts here: %w", r.file, at.line, err)
		}
		r.put(&v, at)
		r.list = append(r.list, v)
	}
	if _, err := r.d.Token(); err != nil {
		return r.fail(err)
	}
	return nil
}

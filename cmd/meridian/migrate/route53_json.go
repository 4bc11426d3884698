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
type awsListReader[T any] struct {
	text        []byte
	file, key   string
	setPosition func(*T, position)
	decoder     *json.Decoder
	list        []T
	pageCount   int
	found       bool
	moreKey     string // the key by which the last page announced more pages, if any
}

// readAWSList returns the elements listed under key in all pages of text. It calls setPosition with each element and
// its position, and notes a truncated export.
func readAWSList[T any](b *builder, text []byte, file, key string, setPosition func(*T, position)) ([]T, error) {
	text = policy.PlainText(text)
	r := &awsListReader[T]{text: text, file: file, key: key, setPosition: setPosition, decoder: json.NewDecoder(bytes.NewReader(text))}
	for ended := false; !ended; {
		t, err := r.decoder.Token()
		switch {
		case errors.Is(err, io.EOF) && r.pageCount > 0:
			ended = true
		case t == json.Delim('{'):
			if err := r.readPage(); err != nil {
				return nil, err
			}
		case t != json.Delim('[') && t != json.Delim(']'):
			return nil, fmt.Errorf("%s: expected a JSON object with %q, as printed by the aws command", file, key)
		}
	}
	if !r.found {
		return nil, fmt.Errorf("%s: no %q list found; use the output of the aws command", file, key)
	}
	if r.moreKey != "" {
		b.noteSkipped(position{file: file}, "%s is truncated (%s is set); export it again without --max-items and --no-paginate, or append the remaining pages", key, r.moreKey)
	}
	return r.list, nil
}

// lineAt returns the line number of a byte offset.
func (r *awsListReader[T]) lineAt(offset int64) int {
	return 1 + bytes.Count(r.text[:offset], []byte("\n"))
}

// errorAtLine prefixes err with the file and the decoder's current line.
func (r *awsListReader[T]) errorAtLine(err error) error {
	return fmt.Errorf("%s:%d: %w", r.file, r.lineAt(r.decoder.InputOffset()), err)
}

// readPage reads one JSON object, after its opening brace.
func (r *awsListReader[T]) readPage() error {
	r.pageCount, r.moreKey = r.pageCount+1, ""
	for r.decoder.More() {
		k, err := r.decoder.Token()
		if err != nil {
			return r.errorAtLine(err)
		}
		if k == r.key {
			if err := r.readElements(); err != nil {
				return err
			}
			continue
		}
		var value any
		if err := r.decoder.Decode(&value); err != nil {
			return r.errorAtLine(err)
		}
		if k == "IsTruncated" && value == true || k == "NextToken" && value != nil {
			r.moreKey = fmt.Sprint(k)
		}
	}
	if _, err := r.decoder.Token(); err != nil {
		return r.errorAtLine(err)
	}
	return nil
}

// readElements reads the array under r.key and appends its elements to r.list.
func (r *awsListReader[T]) readElements() error {
	if t, err := r.decoder.Token(); err != nil || t != json.Delim('[') {
		return r.errorAtLine(fmt.Errorf("%s is not a list", r.key))
	}
	for r.found = true; r.decoder.More(); {
		before := r.text[r.decoder.InputOffset():]
		skip := len(before) - len(bytes.TrimLeft(before, " \t\r\n,"))
		at := position{r.file, r.lineAt(r.decoder.InputOffset() + int64(skip))}
		var v T
		if err := r.decoder.Decode(&v); err != nil {
			return fmt.Errorf("%s:%d: in the entry that starts here: %w", r.file, at.line, err)
		}
		r.setPosition(&v, at)
		r.list = append(r.list, v)
	}
	if _, err := r.decoder.Token(); err != nil {
		return r.errorAtLine(err)
	}
	return nil
}

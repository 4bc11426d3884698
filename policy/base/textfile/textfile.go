// Package textfile converts text, as editors on any system save it, to plain UTF-8. It opens no files and knows no file
// format. Start reading at [Decode].
package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode converts data to UTF-8 as its byte-order mark says, and removes the mark. It copies data without a mark.
// If the result does not begin like lines of text, the error names the cause, and file unless that is empty.
func Decode(data []byte, file string) ([]byte, error) {
	r, err := NewReader(bytes.NewReader(data))
	if err == nil {
		return io.ReadAll(r)
	}

	if file != "" {
		err = fmt.Errorf("%s: %w", file, err)
	}
	return nil, err
}

// NewReader is like [Decode] for a stream.
func NewReader(r io.Reader) (io.Reader, error) {
	text := bufio.NewReader(transform.NewReader(r, unicode.BOMOverride(transform.Nop)))
	head, _ := text.Peek(text.Size()) // a later Read returns the same error
	return text, check(head)
}

// check refuses a text that a parser would misread, or reject without naming the cause.
func check(head []byte) error {
	switch {
	case bytes.IndexByte(head[:min(2, len(head))], 0) >= 0:
		return errors.New("the text has zero bytes, as in UTF-16 without a byte-order mark or in UTF-32; save it as UTF-8")
	case bytes.IndexByte(head, '\n') < 0 && bytes.IndexByte(bytes.TrimRight(head, "\r"), '\r') >= 0:
		return errors.New("the lines end in a carriage return (CR) alone; save the text with LF or CRLF line endings")
	}
	return nil
}

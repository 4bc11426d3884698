// Package textfile converts text, as editors on any system save it, to plain UTF-8. It opens no files and knows no file
// format. Start reading at [NewReader].
package textfile

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// sniffSize is how many bytes are inspected to detect the encoding and line endings.
const sniffSize = 4096

// NewReader returns a reader that converts r to UTF-8 without a byte-order mark. It detects UTF-16 by its byte-order
// mark, or by zero bytes, which Meridian's inputs do not otherwise contain. If the text has carriage returns but no
// line feeds, it converts them to line feeds.
func NewReader(r io.Reader) io.Reader {
	b := bufio.NewReaderSize(r, sniffSize)
	head, _ := b.Peek(sniffSize) // a later Read returns the same error
	var wide encoding.Encoding
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe")), len(head) > 1 && head[0] != 0 && head[1] == 0:
		wide = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case bytes.HasPrefix(head, []byte("\xfe\xff")), len(head) > 1 && head[0] == 0 && head[1] != 0:
		wide = unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	case bytes.HasPrefix(head, []byte("\xef\xbb\xbf")):
		_, _ = b.Discard(3) // cannot fail: the bytes were just peeked
		return fixLineEndings(b, head)
	default:
		return fixLineEndings(b, head)
	}

	b = bufio.NewReaderSize(transform.NewReader(b, wide.NewDecoder()), sniffSize)
	head, _ = b.Peek(sniffSize)
	return fixLineEndings(b, head)
}

// Normalize is like NewReader, for text that is already in memory.
func Normalize(data []byte) []byte {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil { // cannot happen: the input is in memory, and invalid characters are replaced
		return data
	}
	return text
}

// fixLineEndings wraps r in a crToLFReader if head has carriage returns but no line feeds.
func fixLineEndings(r *bufio.Reader, head []byte) io.Reader {
	if bytes.IndexByte(head, '\r') < 0 || bytes.IndexByte(head, '\n') >= 0 {
		return r
	}
	return &crToLFReader{r}
}

// crToLFReader replaces carriage returns with line feeds.
type crToLFReader struct{ r io.Reader }

func (r *crToLFReader) Read(p []byte) (int, error) {
	n, err := r.r.Read(p)
	for i, c := range p[:n] {
		if c == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

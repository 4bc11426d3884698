package probes

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"net/http"
	"strings"
	"syscall"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/meridian-gtm/meridian/policy"
)

// readBody returns the first maxBodyBytes bytes of a response's body, decompressed and without a byte-order mark.
// After an error it returns what it has read.
func readBody(resp *http.Response) ([]byte, error) {
	var body io.Reader = resp.Body
	if resp.ProtoMajor == 1 && resp.ContentLength < 0 && resp.TransferEncoding == nil {
		body = closeDelimitedBody{body}
	}
	encoding := strings.ToLower(strings.Join(resp.Header.Values("Content-Encoding"), ","))
	body, err := decompress(body, encoding)
	var text []byte
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(transform.NewReader(body, unicode.BOMOverride(transform.Nop)), maxBodyBytes))
	}
	if err != nil && encoding != "" {
		return text, sanitizeError(err, policy.CauseProtocol, "the body does not match its Content-Encoding")
	}
	return text, sanitizeHTTPError(err)
}

// decompress returns a reader that decodes body according to its Content-Encoding.
func decompress(body io.Reader, encoding string) (io.Reader, error) {
	r := bufio.NewReader(body)
	start, err := r.Peek(1)
	switch {
	case err == io.EOF:
		return r, nil
	case err != nil:
		return nil, err
	}
	switch encoding {
	case "gzip", "x-gzip":
		z, err := gzip.NewReader(r)
		if err != nil {
			return nil, err
		}
		z.Multistream(false) // like curl, ignore what follows
		return z, nil
	case "deflate":
		if start[0]&0x0f == 8 {
			return zlib.NewReader(r)
		}
		return flate.NewReader(r), nil // some servers leave out the zlib header
	}
	if strings.Contains(encoding, ",") || encoding == "br" || encoding == "zstd" || encoding == "compress" {
		return nil, fail(policy.CauseContent, 0, "the body's Content-Encoding is not gzip or deflate; ask for one of those in Accept-Encoding")
	}
	return r, nil // identity, or a mistake such as UTF-8
}

// closeDelimitedBody reads a body that ends with its connection, and treats a reset as the end. A server that does not
// read the request, such as a script under xinetd, closes with a reset.
type closeDelimitedBody struct{ io.Reader }

func (r closeDelimitedBody) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if errors.Is(err, syscall.ECONNRESET) {
		err = io.EOF
	}
	return n, err
}

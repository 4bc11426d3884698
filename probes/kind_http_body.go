package probes

import (
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// checkHeaders returns an error unless each header in want has a value that matches its regular expression.
func checkHeaders(got http.Header, want map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		re, err := regexp.Compile(want[name])
		if err != nil {
			return notSent("not probed: the monitor's regular expression for response header %s is not valid", name)
		}

		values := got.Values(name)
		if len(values) == 0 {
			return fail(monitor.CauseContent, 0, "header %s is missing", name)
		}
		if !slices.ContainsFunc(values, re.MatchString) {
			return fail(monitor.CauseContent, 0, "header %s does not match the monitor's regular expression", name)
		}
	}

	return nil
}

// checkBody returns an error unless the response body meets all conditions of c.
func checkBody(text []byte, c *monitor.BodyCheck) error {
	if !bytes.Contains(text, []byte(c.Contains)) {
		return fail(monitor.CauseContent, 0, "the body does not contain the expected text")
	}

	if c.Matches != "" {
		re, err := regexp.Compile(c.Matches)
		if err != nil {
			return notSent("not probed: the monitor's regular expression for the response body is not valid")
		}
		if !re.Match(text) {
			return fail(monitor.CauseContent, 0, "the body does not match the monitor's regular expression%s", lineEndHint(text, re.Match))
		}
	}

	if c.JSON != nil {
		return checkJSON(text, c.JSON)
	}
	return nil
}

// lineEndHint returns advice to append to a message if text fails to match only because of its line end, or "".
func lineEndHint(text []byte, match func([]byte) bool) string {
	if !match(bytes.TrimRight(text, "\r\n")) {
		return ""
	}
	return `, because of its trailing newline; write \s*$ instead of $`
}

// checkJSON returns an error unless text is JSON with the expected value at c.Path.
func checkJSON(text []byte, c *monitor.JSONCheck) error {
	steps, err := monitor.ParseJSONPath(c.Path)
	if err != nil {
		return notSent("not probed: the JSON path is not valid")
	}

	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return fail(monitor.CauseContent, 0, "the body is not JSON, or is larger than the %d KiB that a probe reads", maxBodyBytes>>10)
	}

	for _, s := range steps {
		ok := false
		switch in := v.(type) {
		case map[string]any:
			if s.Name != nil {
				v, ok = in[*s.Name]
			}
		case []any:
			if ok = s.Name == nil && s.Index < len(in); ok {
				v = in[s.Index]
			}
		}

		if !ok {
			return fail(monitor.CauseContent, 0, "the body has no %s, the JSON path that the monitor checks", c.Path)
		}
	}

	if got, ok := scalarText(v); !ok || got != c.Equals {
		return fail(monitor.CauseContent, 0, "%s in the body is not %q", c.Path, c.Equals)
	}
	return nil
}

// scalarText formats a JSON scalar. ok is false for objects and arrays.
func scalarText(v any) (text string, ok bool) {
	switch v := v.(type) {
	case nil:
		return "null", true
	case bool:
		return strconv.FormatBool(v), true
	case json.Number:
		return v.String(), true
	case string:
		return v, true
	}

	return "", false
}

// readBody returns the first maxBodyBytes bytes of a response's body, decompressed and without a byte-order mark.
// After an error it returns what it has read.
func readBody(resp *http.Response) ([]byte, error) {
	var text bytes.Buffer
	err := copyBody(&text, resp)
	return text.Bytes(), err
}

// copyBody is like readBody, but writes the text to w as it arrives.
func copyBody(w io.Writer, resp *http.Response) error {
	var body io.Reader = resp.Body
	if resp.ProtoMajor == 1 && resp.ContentLength < 0 && resp.TransferEncoding == nil {
		body = closeDelimitedBody{body}
	}

	encoding := strings.ToLower(strings.Join(resp.Header.Values("Content-Encoding"), ","))
	body, err := decompress(body, encoding)
	if err == nil {
		_, err = io.Copy(w, io.LimitReader(withoutBOM(body), maxBodyBytes))
	}
	if err != nil && encoding != "" {
		return sanitizeError(err, monitor.CauseProtocol, "the body does not match its Content-Encoding")
	}
	return sanitizeHTTPError(err)
}

// withoutBOM returns a reader that decodes body as its byte-order mark says. The decoder waits for three bytes, so other
// text bypasses it.
func withoutBOM(body io.Reader) io.Reader {
	r := bufio.NewReader(body)
	if start, err := r.Peek(1); err == nil && start[0] < utf8.RuneSelf {
		return r
	}
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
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
		return nil, fail(monitor.CauseContent, 0, "the body's Content-Encoding is not gzip or deflate; ask for one of those in Accept-Encoding")
	}
	return r, nil // identity, or a mistake such as UTF-8
}

// closeDelimitedBody reads a body that ends with its connection, and treats a reset as the end. A server that does not
// read the request, such as a script under xinetd, closes with a reset.
type closeDelimitedBody struct{ io.Reader }

// Read treats a connection reset as the end of the body.
func (r closeDelimitedBody) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if errors.Is(err, syscall.ECONNRESET) {
		err = io.EOF
	}
	return n, err
}

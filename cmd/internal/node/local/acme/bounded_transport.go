package acme

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
)

// Limits on each response of the CA. The library reads most responses without any.
const (
	maxHeaderBytes = 64 << 10
	maxBodyBytes   = 1 << 20 // after decompression
)

// boundedTransport fails a response whose body is too long.
type boundedTransport struct{ *http.Transport }

// RoundTrip reads the whole response into memory, and fails if the body exceeds maxBodyBytes.
func (t boundedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := t.Transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	body, err := io.ReadAll(io.LimitReader(res.Body, maxBodyBytes+1))
	if err != nil {
		return nil, err
	}
	if len(body) > maxBodyBytes {
		return nil, fmt.Errorf("the response is over the limit of %d MiB", maxBodyBytes>>20)
	}

	res.Body = io.NopCloser(bytes.NewReader(body))
	return res, nil
}

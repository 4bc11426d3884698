package web_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/webtest"
)

func gunzip(t *testing.T, a response) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(a.body))
	if err != nil {
		t.Fatalf("%s: the response has no gzip header: %v", a.request, err)
	}

	got, err := io.ReadAll(z)
	if err != nil {
		t.Fatalf("%s: cannot decompress the response: %v", a.request, err)
	}
	return got
}

func TestLongResponsesAreCompressed(t *testing.T) {
	r := newLoadedRig(t)
	r.unchecked = true
	var regions []string
	for i := range 200 {
		regions = append(regions, fmt.Sprintf(`{"name":"region-%d"}`, i))
	}

	r.call("PUT", "/config?merge=true", `{"regions":[`+strings.Join(regions, ",")+`]}`, "Content-Type", "application/json").wantStatus(200)
	for _, accept := range []string{"application/json", "application/yaml"} {
		const path = "/config"
		plain := r.call("GET", path, "", "Accept-Encoding", "identity", "Accept", accept).wantStatus(200)
		packed := r.call("GET", path, "", "Accept-Encoding", "gzip", "Accept", accept).wantStatus(200)
		if len(plain.body) < 1400 {
			t.Fatalf("%s has %d bytes, too few to say anything", path, len(plain.body))
		}
		if plain.header.Get("Content-Encoding") != "" || packed.header.Get("Content-Encoding") != "gzip" || !bytes.Equal(gunzip(t, packed), plain.body) || len(packed.body) >= len(plain.body) {
			t.Errorf("%s: %v, %d bytes of %d", path, packed.header, len(packed.body), len(plain.body))
		}
		if !slices.Contains(packed.header.Values("Vary"), "Accept-Encoding") || !slices.Contains(plain.header.Values("Vary"), "Accept-Encoding") {
			t.Errorf("%s: Vary %q and %q", path, packed.header.Values("Vary"), plain.header.Values("Vary"))
		}
		if packed.header.Get("ETag") != plain.header.Get("ETag") || packed.header.Get("X-Index") != plain.header.Get("X-Index") {
			t.Errorf("%s: packed it is another revision", path)
		}
	}

	if a := r.call("GET", "/session", "", "Accept-Encoding", "gzip"); a.header.Get("Content-Encoding") != "" {
		t.Errorf("an answer of %d bytes is packed", len(a.body))
	}

	tag := r.call("GET", "/config", "", "Accept-Encoding", "gzip").header.Get("ETag")
	r.call("PUT", "/regions/new", `{"name":"new"}`, "Content-Type", "application/json", "If-Match", tag, "Accept-Encoding", "gzip").wantStatus(412) // the configuration's ETag does not match one object
	r.call("PUT", "/config?merge=true", `{"regions":[{"name":"new"}]}`, "Content-Type", "application/json", "If-Match", tag, "Accept-Encoding", "gzip").wantStatus(200)
	r.call("PUT", "/config?merge=true", `{"regions":[{"name":"new"}]}`, "Content-Type", "application/json", "If-Match", tag, "Accept-Encoding", "gzip").wantStatus(412)
	index := r.call("GET", "/config", "").header.Get("X-Index")
	r.call("GET", "/config?wait=1ms&index="+index, "", "Accept-Encoding", "gzip").wantStatus(200)
}

func TestEventsAreNotCompressed(t *testing.T) {
	r := newLoadedRig(t)
	req, _ := http.NewRequest("GET", r.url+"/api/v1/events", nil)
	for k, v := range map[string]string{"Authorization": "Bearer " + webtest.Token, "Accept-Encoding": "gzip"} {
		req.Header.Set(k, v)
	}

	res, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	first := make([]byte, 7)
	if _, err := io.ReadFull(res.Body, first); err != nil || string(first) != "retry: " || res.Header.Get("Content-Encoding") != "" {
		t.Errorf("the event stream begins with %q (error %v, headers %v), want an uncompressed retry field",
			first, err, res.Header)
	}
}

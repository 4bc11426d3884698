package accesslog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	agent   = "meridian-probe/1 (+health check)"
	nginx   = `%s - - [26/Dec/2026:03:04:05 +0000] "GET %s HTTP/1.1" 200 3 "-" "%s"`
	haproxy = `%s:40312 [26/Dec/2026:03:04:05.123] web~ app/a 0/0/1/2/3 200 75 - - ---- 1/1/0/0/0 0/0 {%s} "GET %s HTTP/2.0"`
	envoy   = `[2026-12-26T03:04:05.123Z] "GET %s HTTP/2" 200 - 0 3 2 1 "%s" "%s" "cc21d9b0" "www.example.com" "10.0.2.1:80"`
)

var lines = map[string]string{
	fmt.Sprintf(nginx, "91.10.3.77", "/a?b=c", "curl/8"):                                                "91.10.3.77 /a false",
	fmt.Sprintf(nginx, "2001:db8::1", "/healthz", agent) + "\r\n":                                       "2001:db8::1 /healthz true",
	"\ufeff" + fmt.Sprintf(nginx, "::ffff:91.10.3.77", "/meridian-probe/", "-"):                         "91.10.3.77 /meridian-probe/ false",
	fmt.Sprintf(nginx, "unix:", "/", "-"):                                                               "invalid IP / false",
	"Dec 26 03:04:05 web1 nginx: " + fmt.Sprintf(nginx, "91.10.3.77", "/", "-"):                         "91.10.3.77 / false",
	fmt.Sprintf(haproxy, "91.10.3.77", "curl/8", "https://www.example.com/a?b"):                         "91.10.3.77 /a false",
	"2026-12-26T03:04:05+00:00 lb1 haproxy[7]: " + fmt.Sprintf(haproxy, "2001:db8::1", agent, "/ready"): "2001:db8::1 /ready true",
	fmt.Sprintf(envoy, "/a", "10.1.1.1, 91.10.3.77", "curl/8"):                                          "91.10.3.77 /a false",
	fmt.Sprintf(envoy, "/healthz", "-", agent):                                                          "invalid IP /healthz true",
	`{"downstream_remote_address":"91.10.3.77:4000","path":"/a?b","user_agent":null}`:                   "91.10.3.77 /a false",
	`{"remote_addr":"91.10.3.77","request":"GET /healthz HTTP/1.1","http_user_agent":"` + agent + `"}`:  "91.10.3.77 /healthz true",
}

func TestParse(t *testing.T) {
	for line, want := range lines {
		r, err := Parse(line)
		if got := fmt.Sprintf("%v %s %v", r.Client, r.Path, r.Probe); err != nil || got != want {
			t.Errorf("%s\ngot %s (%v), want %s", line, got, err, want)
		}
	}

	for line, want := range map[string]error{
		"\n": ErrNotRequest,
		"Dec 26 03:04:05 lb1 haproxy[7]: Server app/a is DOWN, reason: Layer4 timeout": ErrNotRequest,
		"91.10.3.77:40312 [26/Dec/2026:03:04:05.123] web/1: SSL handshake failure":     ErrNotRequest,
		// A log of connections cannot show that one is still in use.
		"91.10.3.77:40312 [26/Dec/2026:03:04:05.123] web app/a 0/0/5007 212 -- 0/0/0/0/3 0/0": ErrFormat,
		"2026/12/26 03:04:05 [error] 7#7: *1 open() failed":                                   ErrFormat,
		`{"level":"info"}`: ErrFormat,
	} {
		if _, err := Parse(line); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", line, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for line := range lines {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if r, _ := Parse(line); strings.Contains(r.Path, "?") {
			t.Errorf("the path %q has a query", r.Path)
		}
	})
}

func TestFollowerSurvivesRotation(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "access.log")
	write := func(path, text string) {
		t.Helper()
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		must(err)
		_, err = file.WriteString(text)
		must(errors.Join(err, file.Close()))
	}
	write(path, "old\nha")
	f, err := Open(path)
	must(err)
	defer f.Close()
	expect := func(want string, fails bool) {
		t.Helper()
		got := ""
		if err := f.Poll(func(line string) { got += line }); got != want || (err != nil) != fails {
			t.Fatalf("got %.40q (%v), want %.40q", got, err, want)
		}
	}
	expect("", false)
	write(path, "lf\nnext\npart")
	expect("half\nnext\n", false)

	must(os.Rename(path, path+".1"))
	write(path+".1", "ial\n")
	expect("partial\n", true)
	write(path, "new\n")
	expect("new\n", false)
	write(path+".1", "late\n")
	expect("late\n", false)

	must(os.Truncate(path, 0))
	write(path, "longer than before\n")
	expect("longer than before\n", false)
	must(os.Truncate(path, 0))
	expect("", false)
	write(path, strings.Repeat("x", 3*maxLine)+"\nshort\n")
	expect(strings.Repeat("x", maxLine)+"short\n", false)
}

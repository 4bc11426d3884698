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
	istio   = `[2026-12-26T03:04:05.123Z] "GET /a HTTP/1.1" 200 - via_upstream - "-" 0 512 5 4 "%s" "curl" "1d0c" "www.example.com" "10.0.0.5:80" outbound|80||web 10.0.0.4:50000 10.0.0.4:8080 91.10.3.9:40000 - -`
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

	// A monitor with a User-Agent of its own.
	fmt.Sprintf(nginx, "91.10.3.77", "/a", "Mozilla/5.0 "+agent):                   "91.10.3.77 /a true",
	fmt.Sprintf(haproxy, "91.10.3.77", "Mozilla/5.0 "+agent, "/a"):                 "91.10.3.77 /a true",
	fmt.Sprintf(envoy, "/a", "91.10.3.77", "Mozilla/5.0 "+agent):                   "91.10.3.77 /a true",
	`{"remote_addr":"91.10.3.77","uri":"/a","user_agent":"Mozilla ` + agent + `"}`: "91.10.3.77 /a true",
	fmt.Sprintf(nginx, "91.10.3.77", "/a", "not-"+agent):                           "91.10.3.77 /a false",

	// Prefixes and envelopes.
	`Jan  5 10:00:00 web1 nginx: {"remote_addr":"91.10.3.77","uri":"/a"}`:                         "91.10.3.77 /a false",
	`2026-01-05T10:00:00.1Z stdout F {"remote_addr":"91.10.3.77","uri":"/a"}`:                     "91.10.3.77 /a false",
	fmt.Sprintf(`{"log":%q,"stream":"stdout"}`, fmt.Sprintf(nginx, "91.10.3.77", "/a", "-")+"\n"): "91.10.3.77 /a false",

	// Caddy, Traefik, Istio and HAProxy's tcplog.
	`{"request":{"remote_ip":"91.10.3.77","uri":"/a?b","headers":{"User-Agent":["` + agent + `"]}}}`: "91.10.3.77 /a true",
	`{"ClientHost":"91.10.3.77","RequestPath":"/a","request_User-Agent":"curl"}`:                     "91.10.3.77 /a false",
	fmt.Sprintf(istio, "91.10.3.77"): "91.10.3.77 /a false",
	fmt.Sprintf(istio, "-"):          "91.10.3.9 /a false",
	"91.10.3.77:40312 [26/Dec/2026:03:04:05.123] web app/a 0/0/5007 212 -- 0/0/0/0/3 0/0": "91.10.3.77  false",

	// nginx with other variables. Only a proxy of the operator's own can name the client.
	`91.10.3.77 - - [2026-12-26T03:04:05+00:00] "GET /a HTTP/1.1" 200 3 "-" "curl"`: "91.10.3.77 /a false",
	fmt.Sprintf(nginx, "10.0.0.1", "/a", "curl") + ` "8.8.8.8, 91.10.3.77"`:         "91.10.3.77 /a false",
	fmt.Sprintf(nginx, "91.10.3.77", "/a", "curl") + ` "8.8.8.8"`:                   "91.10.3.77 /a false",
	fmt.Sprintf(nginx, "-", "/a", "curl"):                                           "invalid IP /a false",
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
		"Dec 26 03:04:05 lb1 haproxy[7]: Server app/a is DOWN, reason: Layer4 timeout":             ErrNotRequest,
		"91.10.3.77:40312 [26/Dec/2026:03:04:05.123] web/1: SSL handshake failure":                 ErrNotRequest,
		"91.10.3.77:40312 [26/Dec/2026:03:04:05.123] web/1: Connection error during SSL handshake": ErrNotRequest,
		`91.10.3.77 "GET /" "agent: Server x"`:                                                     ErrFormat,
		"2026/12/26 03:04:05 [error] 7#7: *1 open() failed":                                        ErrFormat,
		`{"level":"info"}`: ErrFormat,
	} {
		if _, err := Parse(line); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", line, err, want)
		}
	}
}

func TestParseStatus(t *testing.T) {
	want := map[string]int{
		`{"remote_addr":"91.10.3.77","status":"502"}`:                    502,
		`{"request":{"uri":"/a"},"status":500}`:                          500,
		`{"path":"/a","status":"info","response_code":503}`:              503,
		`{"RequestPath":"/a","OriginStatus":500,"DownstreamStatus":200}`: 200,
		`{"path":"/a","response_code":0}`:                                0,

		fmt.Sprintf(nginx, "91.10.3.77", `/\" 500 `, "curl"):                                    200,
		strings.Replace(fmt.Sprintf(haproxy, "91.10.3.77", "", "/"), " 200 75 ", " -1 500 ", 1): 0,
	}
	for line := range lines {
		want[line] = 0
		if strings.Contains(line, " 200 ") {
			want[line] = 200
			want[strings.Replace(line, " 200 ", " 503 ", 1)] = 503
		}
	}

	for line, status := range want {
		if r, err := Parse(line); err != nil || r.Status != status {
			t.Errorf("%s\ngot %d (%v), want %d", line, r.Status, err, status)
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

package webserver

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// httpBlock parses the content of an http block, in which LINE stands for the sidecar's line. The file site.conf has a server
// with its own keepalive_time.
func httpBlock(content string) *directive {
	const dump = "# configuration file /etc/nginx/nginx.conf:\nstream { server { listen 3306; } }\nhttp { %s }\n" +
		"# configuration file /etc/nginx/sites/site.conf:\nserver { keepalive_time 1m30s; } # keepalive_timeout 5;\n"

	content = strings.ReplaceAll(content, "LINE", "include /dir/nginx*.conf;")
	return parseNginx(fmt.Sprintf(dump, content), "/dir/nginx.conf")
}

func TestNginxGetsADirectiveThatItLacks(t *testing.T) {
	const age = "keepalive_time 10s;"
	recent := []int{1, 22, 1}

	for _, c := range []struct {
		http    string
		version []int
		mode    Mode
		want    string
	}{
		{"LINE keepalive_timeout 65;", recent, Gently, age},
		{"LINE upstream app { keepalive_time 1h; }", recent, Gently, age},
		{"LINE include sites/*.conf;", recent, Gently, age},
		{"LINE keepalive_time 20s;", recent, Gently, ""},
		{"keepalive_time 20s; server { LINE }", recent, Gently, ""},
		{"LINE include sites/*.conf;", recent, AtOnce, "keepalive_timeout 0;"},
		{"LINE server { keepalive_timeout 65; }", recent, AtOnce, "keepalive_requests 1;"},
		{"LINE keepalive_timeout 65; keepalive_requests\t9;", recent, AtOnce, age},
		{"keepalive_timeout 65; server { LINE }", recent, AtOnce, "keepalive_timeout 0;"},
		{"LINE keepalive_timeout 65;", []int{1, 18, 0}, Gently, "keepalive_requests 1;"},
		{"LINE", []int{1, 19, 8}, Gently, ""},
	} {
		if got := closingDirective(httpBlock(c.http), c.version, c.mode); got != c.want {
			t.Errorf("%s, version %v, mode %d: got %q, want %q", c.http, c.version, c.mode, got, c.want)
		}
	}
}

func TestNginxOwnAgeLimit(t *testing.T) {
	if got := httpBlock("keepalive_time 20s; upstream a { keepalive_time 1h; } include sites/*.conf;").longestAge(); got != 90*time.Second {
		t.Errorf("limit = %v, want that of the included server", got)
	}
}

func TestNginxLogsLeaveOutRepeats(t *testing.T) {
	for http, want := range map[string][]string{
		"": {"/var/log/nginx/access.log"},
		"access_log /a.json json; access_log /a.log;":                                      {"/a.log"},
		"access_log /errors.log combined if=$failed; access_log /a.log main;":              {"/a.log"},
		"access_log /a.log; server { access_log /a.log; access_log /b.log; }":              {"/a.log"},
		"access_log /a.log; server { access_log /b.log; }":                                 {"/a.log", "/b.log"},
		"server { access_log /a.log; access_log /b.log; } server { access_log '/b.log'; }": {"/b.log"},
	} {
		if got := nginxLogs(httpBlock(http)); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", http, got, want)
		}
	}
}

func TestNginxSurvey(t *testing.T) {
	s := surveyNginx(httpBlock(`log_format j '{"a": "${host};"}'; access_log /a.log j buffer=1m flush=1m;
		server { listen [::]:443 ssl; listen 443 quic; listen unix:/s; server_name .example.com; }
		server { listen 127.0.0.1:8081; access_log /e.log j if=$failed; }`))

	const want = "[{invalid IP 443 true false [.example.com example.com *.example.com] true} {127.0.0.1 8081 false false [] true}]"
	if got := fmt.Sprint(s.Listeners); got != want {
		t.Errorf("listeners = %s, want %s", got, want)
	}
	if s.Flush != time.Minute || len(s.Hazards) != 2 {
		t.Errorf("got %+v, want a minute's buffer and a filter", s)
	}
}

func TestNginxFilterByStatus(t *testing.T) {
	const log = "access_log /a.log combined if=$wanted;"
	for http, want := range map[string]Filter{
		"map $status $wanted { ~^2 0; default 1; }" + log:                                            SomeStatuses,
		"map $request_uri $wanted { /healthz 0; default 1; }" + log:                                  AllStatuses,
		"map $uri $wanted { /healthz 0; default $failed; } map $status $failed { default 1; }" + log: SomeStatuses,
		"server { set $wanted 1; }" + log:                                                            SomeStatuses,
	} {
		if got := surveyNginx(httpBlock(http)).Filter; got != want {
			t.Errorf("%s: filter = %d, want %d", http, got, want)
		}
	}
}

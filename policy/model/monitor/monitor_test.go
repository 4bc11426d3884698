package monitor

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

func TestMonitorKinds(t *testing.T) {
	for text, want := range map[string]string{ // the pointer of the expected problem; "" for a valid monitor
		`{"http":{"status":[200,"300-399"],"version":"2","method":"POST","requestBody":"x","followRedirects":5,"maxLatency":"300ms"}}`: "",
		`{"http":{"status":["399-300"]}}`:                              "/http/status/0",
		`{"http":{"requestBody":"x"}}`:                                 "/http/requestBody",
		`{"http":{"method":"PUT"}}`:                                    "/http/method",
		`{"http":{"version":"3"}}`:                                     "/http/version",
		`{"http":{"followRedirects":6}}`:                               "/http/followRedirects",
		`{"http":{"maxLatency":"6s"}}`:                                 "/http/maxLatency",
		`{"http":{"requestHeaders":{"Metadata-Flavor":"Google"}}}`:     "/http/requestHeaders/Metadata-Flavor",
		`{"http":{"requestHeaders":{"x-aws-ec2-metadata-token":"1"}}}`: "/http/requestHeaders/x-aws-ec2-metadata-token",
		`{"http":{"requestHeaders":{"HOST":"x"}}}`:                     "/http/requestHeaders/HOST",
		`{"http":{"requestHeaders":{"X-A":"1\r\nHost: x"}}}`:           "/http/requestHeaders/X-A",
		`{"http":{"requestHeaders":{"X-A":"1","x-a":"2"}}}`:            "/http/requestHeaders/x-a",
		`{"http":{"headers":{"X-A":"("}}}`:                             "/http/headers/X-A",
		`{"http":{"body":{}}}`:                                         "/http/body",
		`{"http":{"method":"HEAD","body":{"contains":"x"}}}`:           "/http/body",
		`{"http":{"body":{"matches":"("}}}`:                            "/http/body/matches",
		`{"http":{"body":{"json":{"path":"a","equals":"1"}}}}`:         "/http/body/json/path",
		`{"http":{"authorization":{"secret":"a/b"}}}`:                  "/http/authorization/secret",
		`{"http":{"roles":{"primary":"/primary","replica":"/replica?lag=16MB"},"status":[200,"300-399"]}}`:                    "",
		`{"http":{"roles":{"primary":"/primary"}}}`:                                                                           "/http/roles/replica",
		`{"https":{"roles":{"primary":"/a","replica":"/b"},"path":"/"}}`:                                                      "/https/path",
		`{"https":{"roles":{"primary":"/a","replica":"/b"},"followRedirects":1}}`:                                             "/https/followRedirects",
		`{"http":{"roles":{"primary":"/a","replica":"/b"}},"exclusive":true}`:                                                 "/exclusive",
		`{"postgres":{"user":"m","role":"observe","maxLag":"5s"}}`:                                                            "",
		`{"postgres":{"user":"m","role":"observe"},"exclusive":true}`:                                                         "/exclusive",
		`{"redis":{"role":"observe"}}`:                                                                                        "",
		`{"redis":{"role":"observe","sentinels":{"master":"a","addresses":["192.0.2.1","::1","[::1]:1","s.example.com:2"]}}}`: "",
		`{"redis":{"sentinels":{"master":"a","addresses":["192.0.2.1"]}}}`:                                                    "/redis/sentinels",
		`{"redis":{"role":"observe","sentinels":{"addresses":["192.0.2.1"]}}}`:                                                "/redis/sentinels/master",
		`{"redis":{"role":"observe","sentinels":{"master":"a"}}}`:                                                             "/redis/sentinels/addresses",
		`{"redis":{"role":"observe","sentinels":{"master":"a","addresses":["a","b:0"]}}}`:                                     "/redis/sentinels/addresses/1",
		`{"redis":{"role":"observe","sentinels":{"master":"a","addresses":["a","a:26379"]}}}`:                                 "/redis/sentinels/addresses/1",
		`{"redis":{"role":"observe","sentinels":{"master":"a","addresses":["a"],"user":"u"}}}`:                                "/redis/sentinels/user",
		`{"redis":{"role":"observe","sentinels":{"master":"a","addresses":["a"],"ca":{"secret":""}}}}`:                        "/redis/sentinels/ca/secret",
		`{"redis":{"role":"observe","tls":"disable","sentinels":{"master":"a","addresses":["a"],"ca":{"secret":"x"}}}}`:       "/redis/sentinels/ca",
		`{"http":{"ca":{"secret":"x"}}}`:                                                                                      "/http/ca",
		`{"https":{"ca":{"secret":"x"},"clientCertificate":{"secret":"x"}}}`:                                                  "",
		`{"grpc":{"port":1,"clientCertificate":{"secret":"x"}}}`:                                                              "/grpc/clientCertificate",
		`{"mysql":{"user":"m","tls":"disable","ca":{"secret":"x"}}}`:                                                          "/mysql/ca",
		`{"tls":{"ca":{"secret":"a b"}}}`:                                                                                     "/tls/ca/secret",
		`{"cassandra":{}}`:                                                                                                    "",
		`{"cassandra":{"user":"u","password":{"secret":"x"},"query":"select a from b.c","consistency":"QUORUM"}}`:             "",
		`{"cassandra":{"password":{"secret":"x"}}}`:                                                                           "/cassandra/user",
		`{"cassandra":{"query":"DELETE FROM a.b"}}`:                                                                           "/cassandra/query",
		`{"cassandra":{"consistency":"QUORUM"}}`:                                                                              "/cassandra/consistency",
		`{"cassandra":{"query":"SELECT a FROM b","consistency":"ANY"}}`:                                                       "/cassandra/consistency",
		`{"mongodb":{"role":"replica","maxLag":"30s"}}`:                                                                       "",
		`{"mongodb":{"maxLag":"5s"}}`:                                                                                         "/mongodb/maxLag",
		`{"mongodb":{"role":"primary","maxLag":"30s"}}`:                                                                       "/mongodb/maxLag",
		`{"mongodb":{},"exclusive":true}`:                                                                                     "/exclusive",
		`{"mongodb":{"role":"primary"},"exclusive":true}`:                                                                     "",
		`{"redis":{"role":"master"}}`:                                                                                         "/redis/role",
		`{"tls":{}}`:                                                                                                          "",
		`{"tls":{"minDaysLeft":-1}}`:                                                                                          "/tls/minDaysLeft",
		`{"tls":{"sni":"a b"}}`:                                                                                               "/tls/sni",
		`{"tls":{"alpn":[""]}}`:                                                                                               "/tls/alpn/0",
		`{"icmp":{}}`:                                                                                                         "",
		`{"dns":{"name":"{service}","type":"TXT","rcode":["NXDOMAIN"]}}`:                                                      "",
		`{"dns":{}}`:                                                "/dns/name",
		`{"dns":{"name":"a..b"}}`:                                   "/dns/name",
		`{"dns":{"name":"a","type":"ANY"}}`:                         "/dns/type",
		`{"dns":{"name":"a","rcode":["OK"]}}`:                       "/dns/rcode/0",
		`{"dns":{"name":"a","protocol":"tls"}}`:                     "/dns/protocol",
		`{"dns":{"name":"a","answers":["1\n2"]}}`:                   "/dns/answers/0",
		`{"grpc":{"port":1}}`:                                       "",
		`{"grpc":{}}`:                                               "/grpc/port",
		`{"grpc":{"port":1,"sni":"a"}}`:                             "/grpc",
		`{"udp":{"port":1,"send":"a","expect":"b"}}`:                "",
		`{"udp":{"port":1,"send":"a","sendHex":"00","expect":"b"}}`: "/udp",
		`{"tcp":{"port":1,"expect":"b"}}`:                           "",
		`{"tcp":{"port":1,"send":"a"}}`:                             "/tcp",
		`{"tcp":{"port":1,"send":"a","sendHex":"00","expect":"b"}}`: "/tcp",
		`{"tcp":{"port":1,"expect":"a","matches":"b"}}`:             "/tcp",
		`{"tcp":{"port":1,"matches":"("}}`:                          "/tcp/matches",
		`{"udp":{"port":1,"send":"a"}}`:                             "/udp",
		`{"udp":{"port":1,"sendHex":"0","expect":"b"}}`:             "/udp/sendHex",
		`{"postgres":{"user":"m","role":"replica","maxLag":"5s"}}`:  "",
		`{"postgres":{}}`:                                           "/postgres/user",
		`{"postgres":{"user":"m","tls":"prefer"}}`:                  "/postgres/tls",
		`{"postgres":{"user":"m","maxLag":"5s"}}`:                   "/postgres/maxLag",
		`{"mysql":{"user":"m","role":"master"}}`:                    "/mysql/role",
		`{"mysql":{"user":"m","password":{"secret":""}}}`:           "/mysql/password/secret",
		`{"redis":{"tls":"disable","sni":"a"}}`:                     "/redis/sni",
		`{"redis":{"user":"m"}}`:                                    "/redis/user",
		`{"exec":{"command":["check","a"]}}`:                        "",
		`{"exec":{"command":[]}}`:                                   "/exec/command",
		`{"exec":{"command":["/bin/sh"]}}`:                          "/exec/command/0",
		`{"signal":{"name":"billing-ok"},"invert":true,"holdDown":"1m","ramp":"1m","resume":"manual"}`: "",
		`{"signal":{"name":"billing-ok","whenStale":"unknown"}}`:                                       "",
		`{"signal":{}}`:                                    "/signal/name",
		`{"signal":{"name":"a/b"}}`:                        "/signal/name",
		`{"signal":{"name":"a","whenStale":"forget"}}`:     "/signal/whenStale",
		`{"signal":{"name":"a"},"interval":"5s"}`:          "/interval",
		`{"signal":{"name":"a"},"timeout":"1s"}`:           "/timeout",
		`{"signal":{"name":"a"},"fall":1}`:                 "/fall",
		`{"signal":{"name":"a"},"rise":1}`:                 "/rise",
		`{"signal":{"name":"a"},"quorum":"all"}`:           "/quorum",
		`{"signal":{"name":"a"},"vantages":{"nearest":1}}`: "/vantages",
		`{"signal":{"name":"a"},"target":{"port":1}}`:      "/target",
		`{"signal":{"name":"a"},"exclusive":true}`:         "/exclusive",
		`{"signal":{"name":"a"},"holdDown":"25h"}`:         "/holdDown",
		`{"exec":{"command":["check"]},"icmp":{}}`:         "",
	} {
		var m Monitor
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Fatalf("decoding %s: %v", text, err)
		}

		var p apierr.Problems
		m.Validate("", &p)
		if strings.Contains(text, `"icmp":{}}`) && strings.Contains(text, "exec") {
			if len(p) != 1 || !strings.HasPrefix(p[0].Message, "a monitor needs exactly one of http, https, tcp, tls, icmp, dns, grpc, udp, postgres, mysql, redis, cassandra, mongodb, exec or signal") {
				t.Errorf("%s: Validate() found %v, want one problem that asks for exactly one kind and lists them",
					text, p)
			}
			continue
		}

		if (want == "" && len(p) > 0) || (want != "" && !slices.ContainsFunc(p, func(p apierr.Problem) bool { return p.Pointer == want })) {
			t.Errorf("%s: %v, want a mistake at %q", text, p, want)
		}
	}
}

func TestMonitorSecretsAndText(t *testing.T) {
	ref := &secrets.Ref{Secret: "s"}
	for want, m := range map[string]Monitor{
		"http :80/ /http/authorization/secret":                          {HTTP: &HTTPCheck{Authorization: ref}},
		"postgres :5432 primary /postgres/password/secret":              {Postgres: &DatabaseCheck{Password: ref, Role: RolePrimary}},
		"mysql :3306 /mysql/password/secret":                            {MySQL: &DatabaseCheck{Password: ref}},
		"redis :6379 /redis/password/secret":                            {Redis: &RedisCheck{Password: ref}},
		"https :443/ /https/ca/secret /https/clientCertificate/secret":  {HTTPS: &HTTPCheck{TLSTrust: TLSTrust{ref, ref}}},
		"redis :6379 /redis/ca/secret /redis/sentinels/password/secret": {Redis: &RedisCheck{CA: ref, Sentinels: &Sentinels{Password: ref}}},
		"icmp ":     {ICMP: &ICMPCheck{}},
		"signal a ": {Signal: &SignalCheck{Name: "a"}},
		"exec a b ": {Exec: &ExecCheck{Command: []string{"a", "b"}}},
		"- ":        {},
	} {
		var found []string
		for pointer, r := range m.Secrets() {
			if r != ref {
				t.Errorf("%s gives %v", want, r)
			}
			found = append(found, pointer)
		}

		d := m.WithDefaults()
		if got := d.Text() + " " + strings.Join(found, " "); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestMonitorDefaults(t *testing.T) {
	m := Monitor{HTTPS: &HTTPCheck{Host: "h"}}.WithDefaults()
	if m.Interval != units.Duration(10*time.Second) || m.Timeout != units.Duration(5*time.Second) || m.Fall != 3 || m.Rise != 2 || m.Quorum.String() != "majority" {
		t.Errorf("WithDefaults() = %+v, want interval 10s, timeout 5s, fall 3, rise 2 and a majority", m)
	}
	if h := m.HTTPS; h.Port != 443 || h.Path != "/" || !slices.Equal(h.Status, HTTPStatuses(200)) || h.SNI != "h" {
		t.Errorf("default HTTPS check = %+v, want port 443, path /, status 200 and SNI h", h)
	}
	if m := (Monitor{Interval: units.Duration(time.Second), HTTP: &HTTPCheck{}}).WithDefaults(); m.Timeout != units.Duration(500*time.Millisecond) || m.HTTP.Port != 80 {
		t.Errorf("WithDefaults() for HTTP every second = %+v, want timeout 500ms and port 80", m)
	}

	given := &HTTPCheck{}
	(Monitor{HTTP: given}).WithDefaults()
	if given.Port != 0 {
		t.Error("WithDefaults writes into what it was given")
	}
}

package probes

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// webCase is a monitor and the address that it probes.
type webCase struct {
	monitor.HTTPCheck
	secure bool
	at     netip.AddrPort
}

func (c webCase) String() string {
	return fmt.Sprintf("%v%s tls=%t insecure=%t version=%s host=%q sni=%q %v", c.at, c.Path, c.secure, c.Insecure, c.Version, c.Host, c.SNI, c.RequestHeaders)
}

// probe runs the case. The secret "ca" holds pem.
func (c webCase) probe(t *testing.T, pem string) policy.Sample {
	m := monitor.Monitor{HTTP: &c.HTTPCheck}
	if c.secure {
		c.CA = &secrets.Ref{Secret: "ca"}
		m = monitor.Monitor{HTTPS: &c.HTTPCheck}
	}
	to := newTarget(t, c.at.String(), m)
	to.Secret = func(name string) (string, error) { return map[string]string{"ca": pem, "token": "Bearer x"}[name], nil }
	return probeOnce(t, to)
}

// curl makes the same request, and reports whether the response meets the monitor's conditions.
func (c webCase) curl(t *testing.T, s webSite) (ok bool, output string) {
	address := strings.TrimSuffix(c.at.String(), fmt.Sprintf(":%d", c.at.Port()))
	name := cmp.Or(c.SNI, c.Host, address)
	args := []string{"-q", "-sS", "--noproxy", "*", "-m", "20", "-g", "--connect-to", "::" + address + ":", "-w", "\n%{http_code} %{http_version}"}
	add := func(when bool, more ...string) {
		if when {
			args = append(args, more...)
		}
	}

	add(c.SNI != "", "-H", "Host: "+cmp.Or(c.Host, c.at.String()))
	add(c.Version == "1.1", "--http1.1")
	add(c.Version == "2" && c.secure, "--http2")
	add(c.Version == "2" && !c.secure, "--http2-prior-knowledge")
	add(c.secure, "--cacert", filepath.Join(s.dir, "cert.pem"))
	add(c.Insecure, "-k")
	add(c.FollowRedirects > 0, "-L", "--max-redirs", strconv.Itoa(c.FollowRedirects))
	add(c.Authorization != nil, "-H", "Authorization: Bearer x")
	add(c.RequestHeaders != nil, "--compressed", "-H", "Accept-Encoding: "+c.RequestHeaders["Accept-Encoding"])
	scheme := "http://"
	if c.secure {
		scheme = "https://"
	}

	args = append(args, scheme+net.JoinHostPort(strings.Trim(name, "[]"), strconv.Itoa(int(c.at.Port())))+c.Path)
	out, err := exec.Command(peertest.Program(t, "curl"), args...).CombinedOutput()
	text := string(out)
	if err != nil && !c.secure && strings.HasSuffix(text, "\n302 2") { // curl 7.88 fails on a second request over cleartext HTTP/2
		c.Version = "1.1"
		return c.curl(t, s)
	}
	return err == nil && strings.HasSuffix(text, "\n200 "+c.Version) && (c.Body == nil || strings.Contains(text, `{"status": "UP"`)), text[max(0, len(text)-100):]
}

// curlDifferences lists the cases in which a probe deliberately fails where curl succeeds, each with a part of its
// error.
var curlDifferences = []struct {
	applies func(webCase) bool
	says    string
}{
	{func(c webCase) bool { return c.Insecure && c.Authorization != nil }, "authorization was not sent"},
	{func(c webCase) bool { return c.secure && c.Path == "/insecure" }, "redirected from https to http"},
	{func(c webCase) bool { return c.RequestHeaders["Accept-Encoding"] == "br, zstd" }, "Content-Encoding is not gzip or deflate"},
}

// webCases crosses versions, TLS, names and addresses with requests. Unless full, only /named gets the other names and addresses.
func webCases(s webSite, full bool) (cases []webCase) {
	body := &monitor.BodyCheck{JSON: &monitor.JSONCheck{Path: "$.status", Equals: "UP"}}
	token := &secrets.Ref{Secret: "token"}
	requests := []monitor.HTTPCheck{
		{Path: "/named"}, {Path: "/down"}, {Path: "/auth"}, {Path: "/bom", Body: body}, {Path: "/relative"}, {Path: "/insecure", FollowRedirects: 1},
		{Path: "/relative", FollowRedirects: 1, Authorization: token}, {Path: "/absolute", FollowRedirects: 1, Authorization: token},
	}
	for _, encoding := range []string{"gzip", "deflate", "br, zstd"} {
		requests = append(requests, monitor.HTTPCheck{Path: "/ok", Body: body, RequestHeaders: map[string]string{"Accept-Encoding": encoding}})
	}

	const www = "www.example.com"
	for _, r := range requests {
		for _, r.Version = range []string{"1.1", "2"} {
			for _, mode := range []string{"off", "verify", "insecure"} {
				for _, names := range [][2]string{{www, ""}, {"", ""}, {"", www}, {"other.test", www}} {
					for i, at := range s.plain {
						c := webCase{r, mode != "off", at}
						c.Host = names[0]
						c.SNI = names[1]
						c.Insecure = mode == "insecure"
						if c.secure {
							c.at = s.secure[i]
						}

						// A redirect to another name would leave loopback, or the host that curl was given.
						leaves := r.FollowRedirects > 0 && c.Host != www
						usual := c.Host == www && !c.Insecure && (i == 0 || (i == 1 && r.FollowRedirects > 0))
						if !leaves && (c.secure || c.SNI == "") && (full || usual || (r.Path == "/named" && (i == 0 || (c.SNI == "" && (c.Host == "") == (mode != "verify"))))) {
							cases = append(cases, c)
						}
					}
				}
			}
		}
	}

	return cases
}

// TestAgreesWithCurl expects curl's verdict of each monitor, at each real server.
func TestAgreesWithCurl(t *testing.T) {
	peertest.Program(t, "curl")
	_, pem := newIdentity(t)
	for name, start := range map[string]func(webSite, *testing.T){"nginx": webSite.nginx, "haproxy": webSite.haproxy, "caddy": webSite.caddy, "apache": webSite.apache} {
		t.Run(name, func(t *testing.T) {
			s := newWebSite(t, pem)
			start(s, t)
			up, different := map[string]int{}, 0
			cases := webCases(s, tier.IsLong())
		next:
			for _, c := range cases {
				got := c.probe(t, pem)
				want, output := c.curl(t, s)
				for _, d := range curlDifferences {
					if want && d.applies(c) && strings.Contains(got.Error, d.says) {
						different++
						continue next
					}
				}

				if got.OK != want {
					t.Errorf("%v: the probe says %t %q, curl %q", c, got.OK, got.Error, output)
				} else if want {
					up[c.Path]++
				}
			}

			for _, path := range []string{"/named", "/ok", "/bom", "/relative", "/absolute", "/insecure"} {
				if up[path] == 0 {
					t.Errorf("no request for %s succeeded, so the server is set up wrongly", path)
				}
			}
			t.Logf("%d cases, %d deliberately different; up: %v", len(cases), different, up)
		})
	}
}

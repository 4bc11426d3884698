package cli

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestCreateCommands(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(s.Close)

	run := func(line string, wantCode int, want ...string) {
		t.Helper()
		out, code := runLine(t, s.URL, line, "")
		for _, text := range want {
			if code != wantCode || !strings.Contains(out, text) {
				t.Errorf("meridian %s: want exit code %d and %q, got %d:\n%s", line, wantCode, text, code, out)
			}
		}
	}

	const create = "service create --no-probe --check https://www.example.org/healthz --server us-east=192.0.2.10 "
	run(create+"web.gtm.example.org --server 192.0.2.11", cmdutil.ExitError, "has no region")
	run(create+"web.gtm.example.org --place dc2=FRA", cmdutil.ExitError, "must name the region of a --server")
	run(create+"web.gtm.example.org --server dc2=10.0.0.1", cmdutil.ExitError, "--place REGION=PLACE: neither its name")
	run(create+"web.gtm.example.org --server dc2=10.0.0.1,10.0.0.2 --place dc2=FRA", cmdutil.ExitOK,
		"Region us-east exists already", "Region dc2 is near Frankfurt", "An automatic failover takes up to about 41s for new connections",
		"until one side closes them; see /docs/start/prepare",
		"+ monitor/web-2\n", "gtm.example.org. 3600 NS ns3.gtm.example.org.", "ns3.gtm.example.org. 3600 A 192.0.2.3",
		"www.example.org. 60 CNAME web.gtm.example.org.")
	run(create+"a.new.example.org --dry-run -o json", cmdutil.ExitOK, "meridian zone create new.example.org")
	run(create+"v6.gtm.example.org --dry-run --server fra=2001:db8::1",
		cmdutil.ExitOK, "only one server has an IPv4 address")
	run(create+"v6.gtm.example.org --dry-run --server fra=192.0.2.11,2001:db8::1",
		cmdutil.ExitOK, "write 192.0.2.11+2001:db8::1, so that one drain")
	run(create+"v6.gtm.example.org --dry-run --server fra=2001:db8::1+192.0.2.11", cmdutil.ExitOK,
		"addresses: [192.0.2.11, ", "host: www.example.org}, interval: 5s}")
	run(create+"v6.gtm.example.org --server fra=192.0.2.11+lb.example.net", cmdutil.ExitError, `"lb.example.net" is not an IP address`)
	run(create+"v6.gtm.example.org --server fra=2001:db8::1+192.0.2.10", cmdutil.ExitError, "192.0.2.10 is listed twice")
	run(create+"gtm.example.org --dry-run --server fra=ns1.gtm.example.org", cmdutil.ExitOK, "resolve: flatten")
	run(create+"WEB.gtm.example.org.", cmdutil.ExitError, "taken by service web.gtm.example.org")

	run("zone add gtm.example.org a.old.gtm.example.org 60 A 192.0.2.7", cmdutil.ExitOK, "revision")
	run("zone create old.gtm.example.org", cmdutil.ExitError, "a.old.gtm.example.org", "--yes")
	run(create+"a.old.gtm.example.org", cmdutil.ExitError, "--replace-records")
	run(create+"a.old.gtm.example.org --replace-records", cmdutil.ExitOK, "not delegated yet", "ns2.gtm.example.org. 3600 A 192.0.2.2")
	run("zone create gtm.example.org", cmdutil.ExitError, "exists already")
}

func TestServiceCreateWaitsForVerdicts(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	direct := apiServer(t, node)

	var polls atomic.Int32
	addr := serveFunc(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/probe") {
			fmt.Fprint(w, `{"ok":true}`)
			return
		}
		if strings.HasSuffix(r.URL.Path, "/health") && polls.Add(1) == 2 {
			node.SetVerdict("app-us-east/"+node.State().Pools.Ref("app-us-east").Spec.Endpoints[0].Name+"@app", policy.Up)
		}
		direct.Config.Handler.ServeHTTP(w, r)
	})

	if out, code := runLine(t, addr, "service create app.example.com --check tcp://:80 --server us-east=192.0.2.10", ""); code != 0 {
		t.Fatalf("exit code %d, want 0: %s", code, out)
	}
	if out, _ := runLine(t, direct.URL, "get health --pool app-us-east", ""); strings.Contains(out, "unknown") || polls.Load() != 2 {
		t.Errorf("after %d polls, want 2, the health is:\n%s", polls.Load(), out)
	}
}

func TestCertificateAdvice(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(s.Close)

	const create = "service create www.gtm.example.org --dry-run --server fra=192.0.2.10,192.0.2.11 --check "
	for _, step := range []struct{ line, want, unwanted string }{
		{"zone create gtm.example.org", "", "challenge"},
		{create + "http://www.example.org/", "", "challenge"},
		{create + "https://www.example.org/", "delegate _acme-challenge.www.example.org", "warning"},
		{create + "https://www.gtm.example.org/", "switch to the DNS challenge; see /docs/zones/certificates", "_acme-challenge"},
		{"tsig create a --grant acme:example.org", "no zone here holds _acme-challenge.example.org", "full names"},
		{"tsig set a --grant subtree:example.org", "no zone here holds example.org", "challenge"},
		{"tsig set a --grant www", "full names", "below it"},
		{"tsig set a --grant acme:gtm.example.org --grant a.gtm.example.org", "", "no zone"},
		{"zone create _acme-challenge.www.example.org", "", "no zone"},
		{"tsig create b --grant acme:www.example.org", "", "no zone"},
		{create + "https://www.example.org/", "switch to the DNS challenge", "_acme-challenge"},
	} {
		out, code := runLine(t, s.URL, step.line, "")
		if code != cmdutil.ExitOK || !strings.Contains(out, step.want) || strings.Contains(out, step.unwanted) {
			t.Errorf("meridian %s: want %q and not %q, got exit code %d:\n%s", step.line, step.want, step.unwanted, code, out)
		}
	}
}

func TestNewMonitorGetsAdviceOnce(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(web.New(web.Config{Node: loadedNode(t), Log: slog.New(slog.DiscardHandler)}))
	t.Cleanup(s.Close)

	const doc = `
monitors: [{name: short, https: {path: /healthz}}]
pools: [{name: p, monitor: short, endpoints: [{name: a, address: 192.0.2.1}]}]
`
	for _, step := range []struct {
		command string
		times   int
	}{{"plan", 1}, {"apply", 1}, {"apply", 0}} {
		out, _ := runLine(t, s.URL, step.command+" -f -", doc)
		for _, text := range []string{"note: monitor short takes up to 21s", "192.0.2.1; set https.host"} {
			if strings.Count(out, text) != step.times {
				t.Errorf("%s should say %q %d times:\n%s", step.command, text, step.times, out)
			}
		}
	}
}

// Every address becomes a server with a region, every place is used, and the result can be written out and read again.
func FuzzParseServers(f *testing.F) {
	f.Add("us-east=192.0.2.10,192.0.2.11\neu=192.0.2.12+2001:db8::1", "EU=FRA")
	f.Add(" a = b=c,,d=", "a=x\nd=y=z")
	f.Add("192.0.2.10", "")
	f.Add("a=b", "a=x\nA=y")

	f.Fuzz(func(t *testing.T, lists, placeLines string) {
		texts := strings.Split(lists, "\n") // the callers pass at least one
		places := strings.FieldsFunc(placeLines, func(r rune) bool { return r == '\n' })
		servers, err := parseServers("--server", texts, places)
		if err != nil {
			return
		}

		var written, placed []string
		for _, s := range servers {
			written = append(written, s.Region+"="+s.Address)
			if s.Place != "" {
				placed = append(placed, s.Region+"="+s.Place)
			}
		}

		noRegion := slices.ContainsFunc(servers, func(s api.ServerOutline) bool { return s.Region == "" })
		if want := len(texts) + strings.Count(lists, ","); len(servers) != want || len(placed) != len(places) || noRegion {
			t.Fatalf("got %+v, want %d servers with regions, and %d places", servers, want, len(places))
		}
		if again, err := parseServers("--server", written, placed); err != nil || !slices.Equal(again, servers) {
			t.Errorf("%q, %q: got %+v and %v, want %+v", written, placed, again, err, servers)
		}
	})
}

package probes

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The mock of Patroni's REST API has a private CA, and requires a client certificate for writes
// (restapi.verify_client).
func TestPatroniWithPrivateCAMock(t *testing.T) {
	cert, text := newIdentity(t)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(text))
	asked := ""
	api := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet && r.URL.Path == "/cluster":
			_, _ = io.WriteString(w, `{"members": [{"name": "a", "role": "leader", "state": "running", "timeline": 1}, {"name": "b", "role": "replica", "state": "streaming", "timeline": 1, "lag": 0}]}`)
		case len(r.TLS.PeerCertificates) == 0:
			w.WriteHeader(http.StatusForbidden)
		default:
			body, _ := io.ReadAll(r.Body)
			asked = r.Method + " " + r.URL.Path + " " + string(body)
		}
	}))

	api.TLS = &tls.Config{Certificates: []tls.Certificate{cert}, ClientCAs: roots, ClientAuth: tls.VerifyClientCertIfGiven}
	api.StartTLS()
	defer api.Close()

	p, err := New(Config{Guard: loopbackGuard, Secret: func(string) (string, error) { return text, nil }})
	if err != nil {
		t.Fatal(err)
	}

	ref := &secrets.Ref{Secret: "pem"}
	c := &monitor.HTTPCheck{SNI: "www.example.com", CA: ref}
	check := newTarget(t, api.Listener.Addr().String(), monitor.Monitor{HTTPS: c}).Check

	cluster, err := p.PatroniCluster(t.Context(), check)
	if name, why := cluster.Successor([]string{"b"}); err != nil || name != "b" {
		t.Errorf("PatroniCluster() = %+v, %v, with objections %q; want b as the successor", cluster, err, why)
	}
	if name, why := cluster.Successor([]string{"x", "y"}); name != "" || len(why) != 1 || !strings.HasPrefix(why[0], "Patroni has no member x or y") {
		t.Errorf("Successor(x, y) = %q, %q; want no name, because Patroni has no such member", name, why)
	}
	if err := p.Switchover(t.Context(), check, "a", "b"); err == nil {
		t.Error("Patroni took a switchover from somebody without a certificate")
	}

	check.Monitor.HTTPS.ClientCertificate = ref
	if err := p.Switchover(t.Context(), check, "a", "b"); err != nil || asked != `POST /switchover {"candidate":"b","leader":"a"}` {
		t.Errorf("Switchover() with a certificate sent %q and returned %v, want a switchover from a to b", asked, err)
	}
}

// TestPatroniAgrees runs real Patroni, which must accept the successor that is chosen. Version 4 runs in quorum mode.
func TestPatroniAgrees(t *testing.T) {
	tier.Long(t, "waits for several switchovers of real Patroni")

	version := peertest.Run(t, exec.Command(peertest.Program(t, "patroni"), "--version"))
	t.Log(version)
	p := peertest.StartPatroni(t, false)
	var members []dbMember
	for _, m := range p.Members {
		members = append(members, dbMember{m.Host, p.API, func() error {
			_, err := m.Try(t, "CREATE TABLE IF NOT EXISTS w (); INSERT INTO w DEFAULT VALUES")
			return err
		}})
	}

	pool := newDBPool(t, monitor.Monitor{HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: "/replica?lag=16MB"}}}, members...)
	pool.await(t, "primary", "replica", "replica")
	four := !strings.HasPrefix(version, "patroni 3.")
	if four {
		p.Configure(t, `{"synchronous_mode": "quorum"}`)
		p.Members[1].Tag(t, "{failover_priority: 0, noloadbalance: true}")
	} else {
		p.Members[1].Tag(t, "{nofailover: true, noloadbalance: true}")
	}

	peertest.Await(t, "waiting for pg3 to be the successor", func() error {
		c, err := pool.prober.PatroniCluster(t.Context(), pool.checks[0])
		if name, why := c.Successor([]string{"pg2", "pg3"}); name != "pg3" || c.Synchronous() != four {
			return fmt.Errorf("%q %v %v: %+v", name, why, err, c)
		}
		return nil
	})

	for i, c := range pool.checks {
		if s := pool.prober.sample(t.Context(), c, nil); s.Standing.Hidden != (i == 1) {
			t.Errorf("member %d: %+v", i, s)
		}
	}

	if err := pool.prober.Switchover(t.Context(), pool.checks[0], "pg1", "pg3"); err != nil {
		t.Fatal(err)
	}
	pool.await(t, "replica", "replica", "primary")
}

func TestPatroniSuccessor(t *testing.T) {
	for _, c := range []struct{ a, b, want string }{
		{`"role": "quorum_standby"`, `"role": "quorum_standby"`, "a"},
		{`"role": "replica"`, `"role": "quorum_standby"`, "b"},
		{`"role": "replica", "tags": {"failover_priority": 0}`, `"role": "replica"`, "b"},
		{`"role": "replica", "tags": {"failover_priority": "-1"}`, `"role": "replica", "tags": {"nofailover": "yes"}`, ""},
		{`"role": "replica"`, `"role": "replica", "tags": {"failover_priority": 2}`, "b"},
		{`"role": "replica", "tags": {"failover_priority": 0, "nofailover": false}`, `"role": "leader"`, "a"},
	} {
		var cluster PatroniCluster
		text := fmt.Sprintf(`{"members": [{"name": "a", "state": "streaming", %s}, {"name": "b", "state": "streaming", %s}]}`, c.a, c.b)
		if err := json.Unmarshal([]byte(text), &cluster); err != nil {
			t.Fatal(err)
		}
		if got, why := cluster.Successor([]string{"a", "b"}); got != c.want {
			t.Errorf("%s: %q %v, want %q", text, got, why, c.want)
		}
	}
}

package suggest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

func parseMonitor(t *testing.T, text string) (m monitor.Monitor) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestMissingNameKey(t *testing.T) {
	for settings, want := range map[string]string{
		`{"https":{}}`: "host", `{"grpc":{"tls":true}}`: "host", `{"tls":{}}`: "sni", `{"postgres":{}}`: "sni",
		`{"https":{"sni":"a"}}`: "", `{"https":{"insecure":true}}`: "", `{"http":{}}`: "", `{"grpc":{}}`: "",
		`{"redis":{"tls":"require"}}`: "", `{"mysql":{"pin":{"secret":"s"}}}`: "",
	} {
		if got := missingNameKey(new(parseMonitor(t, settings))); got != want {
			t.Errorf("%s: got %q, want %q", settings, got, want)
		}
	}
}

func TestZoneRefusesLocalNameservers(t *testing.T) {
	const pod = "meridian-0.meridian-peers.meridian.svc.cluster.local"
	c := Cluster{State: policy.NewState(), Members: func() []policy.MemberStatus {
		return []policy.MemberStatus{{Node: "meridian-0", DNSAddress: pod + ":5353"}}
	}}

	if _, err := Zone(c, api.ZoneOutline{Name: "gtm.example.org"}); err == nil || !strings.Contains(err.Error(), "--nameserver") {
		t.Errorf("with the default nameservers: %v, want a refusal that names --nameserver", err)
	}
	if _, err := Zone(c, api.ZoneOutline{Name: "gtm.example.org", Nameservers: []string{pod}}); err != nil {
		t.Errorf("with a nameserver that the user names: %v, want no error", err)
	}
}

func TestZoneListsEveryNode(t *testing.T) {
	members := func() (list []policy.MemberStatus) {
		for node, addr := range map[string]string{"a": "100.64.0.1:53", "ns1": "[2001:db8::1]:53", "c": "c.example.net:53", "agent": ""} {
			list = append(list, policy.MemberStatus{Node: node, DNSAddress: addr})
		}
		return list
	}

	in := api.ZoneOutline{Name: "GTM.example.org.", Contact: "dns.team@example.org"}
	z, err := Zone(Cluster{State: policy.NewState(), Members: members}, in)
	if err != nil {
		t.Fatal(err)
	}

	const want = `gtm.example.org. 3600 SOA ns2.gtm.example.org. dns\.team.example.org. 1 3600 900 1209600 60
gtm.example.org. 3600 NS ns2.gtm.example.org.
gtm.example.org. 3600 NS c.example.net.
gtm.example.org. 3600 NS ns1.gtm.example.org.
ns2.gtm.example.org. 3600 A 100.64.0.1
ns1.gtm.example.org. 3600 AAAA 2001:db8::1
`
	if z.Text != want {
		t.Errorf("got:\n%swant:\n%s", z.Text, want)
	}
	if len(z.Warnings) != 1 || !strings.Contains(z.Warnings[0], "cannot query a at 100.64.0.1:53;") {
		t.Errorf("got warnings %q, want one about the private address", z.Warnings)
	}
}

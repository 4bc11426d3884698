package snapshot

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestProbeWarnings(t *testing.T) {
	for _, c := range []struct {
		monitor      string
		endpointPort int
		want         string
	}{
		{`{"tcp":{"port":3306}}`, 0, "monitor m: MySQL"},
		{`{"tcp":{"port":80},"target":{"port":3306}}`, 0, "monitor m: MySQL"},
		{`{"tcp":{"port":80}}`, 3306, "pool p: MySQL"},
		{`{"tcp":{"port":80},"target":{"port":81}}`, 3306, ""},
		{`{"tcp":{"port":80,"send":"PING\\r\\n"}}`, 0, "monitor m: send ends in a backslash"},
		{`{"tcp":{"port":80,"send":"PING\r\n"}}`, 0, ""},
		{`{"mysql":{"port":3306}}`, 0, ""},
		{`{"http":{"status":[103]}}`, 0, "monitor m: it can never pass"},
		{`{"https":{"status":[101],"version":"2"}}`, 0, "monitor m: it can never pass"},
		{`{"http":{"status":[101]}}`, 0, ""},
		{`{"http":{"status":["100-399"]}}`, 0, ""},
	} {
		m := monitor.Monitor{Name: "m"}
		if err := json.Unmarshal([]byte(c.monitor), &m); err != nil {
			t.Fatal(err)
		}

		e := policy.Endpoint{Name: "a", Address: netip.MustParseAddr("192.0.2.1"), Probe: &monitor.ProbeTarget{Port: c.endpointPort}}
		s := policy.NewState()
		s.Monitors.Set("m", policy.Object[monitor.Monitor]{Spec: m})
		s.Pools.Set("p", policy.Object[policy.Pool]{Spec: policy.Pool{Name: "p", Monitor: "m", Endpoints: []policy.Endpoint{e}}})

		got := strings.Join(compile(t, nil, s).Warnings(), "\n")
		if !strings.HasPrefix(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%s, port %d: got the warnings %q, want %q", c.monitor, c.endpointPort, got, c.want)
		}
	}
}

package released

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/web/api"
)

// shortDocument leaves out the keys whose defaults change at feature.SafeDefaults, which the recorded services set.
const shortDocument = `
monitors: [{name: short, exec: {command: [pass]}}]
pools: [{name: short, monitor: short, endpoints: [{name: a, address: 127.79.0.1}, {name: b, address: 127.79.0.2}]}]
services: [{name: short.%s.example.com, steer: {pool: short}}]
zoneTransfers: [{name: short, zones: [%[1]s.example.com], allow: [127.79.0.53], followHealth: false}]
notifications: [{name: short, webhook: {url: %q}, route: {severities: [critical, warning]}}]
`

// TestRiseToSafeDefaults raises the data of the last release before the new defaults.
func TestRiseToSafeDefaults(t *testing.T) {
	tier.Gate(t)
	t.Parallel()

	var mu sync.Mutex
	var heard string
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		heard += string(body)
	}))
	defer receiver.Close()

	f := readFixture(t, archivePath("0.9.0"))
	n := newCurrentNode(t, f)
	f.unpackData(t, n.DataDir)
	n.start(f.AtKill.Index)
	n.awaitLevel(f.Level)

	const asYAML = "Content-Type: application/yaml"
	zone := parts[0] + ".example.com"
	service, short := "short."+zone, fmt.Sprintf(shortDocument, parts[0], receiver.URL)
	n.call(http.MethodPut, "/config?merge=true", short, asYAML)

	expect := func(when string, ttl uint32, follows bool) {
		t.Helper()
		if m, err := n.exchange(question{name: service + ".", typ: dns.TypeA}); err != nil || len(m.Answer) == 0 || m.Answer[0].Header().Ttl != ttl {
			t.Errorf("%s, the answer is %v (%v), want the TTL %d", when, m, err, ttl)
		}

		list := decode[api.TransferStatusList](t, n.call(http.MethodGet, "/transfers?zone="+zone, ""))
		if len(list.Items) != 1 || list.Items[0].FollowHealth != follows {
			t.Errorf("%s, the transfers are %+v, want followHealth: %t", when, list.Items, follows)
		}
	}
	expect("before the rise", 60, false)

	await(n, "/cluster/upgrade", "a preview with the service", func(p api.UpgradePreview) bool {
		return slices.ContainsFunc(p.Services, func(s api.UpgradedService) bool { return s.Service == service })
	})
	harness.Eventually(t, patience, "a notice that names the service", func() error {
		mu.Lock()
		defer mu.Unlock()

		if !strings.Contains(heard, "cluster upgrade --dry-run") || !strings.Contains(heard, service) {
			return fmt.Errorf("the receiver has got %q", heard)
		}
		return nil
	})

	stored := n.call(http.MethodGet, "/config", "")
	n.awaitPublished(decode[api.WriteResult](t, n.call(http.MethodPost, "/cluster/upgrade", "")).Index)
	await(n, "/cluster", "the new level", func(s clusterStatus) bool { return s.Feature.Level >= feature.SafeDefaults })
	expect("after the rise", 30, true)

	if now := n.call(http.MethodGet, "/config", ""); !bytes.Equal(now, stored) {
		t.Errorf("the rise changed the configuration\n got: %s\nwant: %s", now, stored)
	}

	for name, text := range map[string]string{"recorded": string(f.AtKill.API["/config"]), "short": short} {
		plan := decode[api.ConfigResult](t, n.call(http.MethodPut, "/config?merge=true&dryRun=true", text, asYAML))
		if len(plan.Changes)+len(plan.Effects)+len(plan.Others) > 0 {
			t.Errorf("the plan of the %s document has %+v, %+v and %q, want no difference", name, plan.Changes, plan.Effects, plan.Others)
		}

		warned := slices.ContainsFunc(plan.Warnings, func(w string) bool { return strings.Contains(w, "followHealth: false") })
		if warned != (name == "short") {
			t.Errorf("the plan of the %s document has the warnings %q, want one of followHealth only if it is false", name, plan.Warnings)
		}
	}
}

package cli

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/web/api"
)

// scopedToken returns a new editor's token with scopes.
func scopedToken(t *testing.T, addr string, scopes ...string) string {
	t.Helper()
	out, _ := runLine(t, addr, "token create "+rand.Text()+" --role editor -o json --scope "+strings.Join(scopes, " --scope "), "")

	var made api.TokenMade
	if err := json.Unmarshal([]byte(out), &made); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return made.Token
}

func TestScopedTeamCreatesAService(t *testing.T) {
	t.Parallel()
	for scopes, want := range map[string][]string{
		"monitor/*,pool/*":                                    {"www", "www-eu-central", "www-us-east"},
		"monitor/shop-*,pool/shop-*":                          {"shop-www", "shop-www-eu-central", "shop-www-us-east"},
		"monitor/web*,pool/shop*":                             {"web-www", "shop-www-eu-central", "shop-www-us-east"},
		"monitor/shop,pool/shop-eu-central,pool/shop-us-east": {"shop", "shop-eu-central", "shop-us-east"},
	} {
		node := loadedNode(t)
		addr := apiServer(t, node).URL
		token := scopedToken(t, addr, append(strings.Split(scopes, ","), "service/*.shop.example.com")...)
		run := func(line string) {
			var out bytes.Buffer
			if code := execute(t.Context(), append(strings.Fields(line), "--addr", addr, "--token", token), strings.NewReader(""), &out, &out); code != 0 {
				t.Fatalf("%s: %s exits with %d:\n%s", scopes, line, code, &out)
			}
		}

		before := node.State()
		run("service create www.shop.example.com --check https://shop.example.com/ --server us-east=192.0.2.7,eu-central=192.0.2.8 --no-probe")
		if got := slices.Concat(newNames(before.Monitors, node.State().Monitors), newNames(before.Pools, node.State().Pools)); !slices.Equal(got, want) {
			t.Errorf("%s: the new objects are %q, want %q", scopes, got, want)
		}

		run("service update www.shop.example.com --check http://shop.example.com:8080/ready --no-probe --yes")
		run("service delete www.shop.example.com --yes")
		if left := newNames(before.Monitors, node.State().Monitors); left != nil {
			t.Errorf("%s: the monitors %q are left", scopes, left)
		}
	}
}

func TestScopedTeamLeavesATunedMonitorBehind(t *testing.T) {
	t.Parallel()
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	mustRunLine(t, addr, "service create shop.example.com --check tcp://:443 --server us-east=192.0.2.7 --no-probe", "")
	mustRunLine(t, addr, "apply -f -", "monitors: [{name: shop, tcp: {port: 443}, interval: 2s}]")

	var out bytes.Buffer
	token := scopedToken(t, addr, "monitor/shop", "pool/shop-*", "service/shop.example.com")
	code := execute(t.Context(), []string{"service", "delete", "shop.example.com", "--yes", "--addr", addr, "--token", token}, strings.NewReader(""), &out, &out)
	if code != 0 || !strings.Contains(out.String(), "Monitor shop stays") {
		t.Errorf("it exits with %d, want 0 and a note on the monitor:\n%s", code, &out)
	}
	if s := node.State(); s.Pools.Has("shop-us-east") || !s.Monitors.Has("shop") {
		t.Error("the pool stays, or the monitor is gone")
	}
}

// newNames returns the keys that only the second table has.
func newNames[T cowtree.Table[T, V], V any](before, after T) (names []string) {
	for name := range after.All {
		if !before.Has(name) {
			names = append(names, name)
		}
	}
	return names
}

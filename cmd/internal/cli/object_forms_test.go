package cli

import (
	"strings"
	"testing"
)

func TestOtherFormsOfAnObject(t *testing.T) {
	t.Parallel()
	addr := apiServer(t, loadedNode(t)).URL
	for form, usual := range map[string]string{
		"get region/us-east":          "get region us-east",
		"get service/www.example.com": "get service www.example.com",
		"get zone/example.com":        "get zone example.com",
		"get endpoint/web-eu/a":       "get health web-eu/a",
		"probe 198.51.100.1":          "probe web-eu/a",
	} {
		want, _ := runLine(t, addr, usual, "")
		if got, code := runLine(t, addr, form, ""); code != 0 || got != want {
			t.Errorf("meridian %s: exit code %d and\n%s\nwant 0 and\n%s", form, code, got, want)
		}
	}

	runLine(t, addr, "apply -f -", "pools: [{name: other, endpoints: [{name: b, address: 198.51.100.1}]}]")
	for line, want := range map[string]string{
		"probe 198.51.100.1": "write one of other/b, web-eu/a",
		"probe 198.51.100.2": "no server has the address",
		"get regoin/us-east": "the kinds are",
		"get region/":        "the kinds are",
	} {
		if got, code := runLine(t, addr, line, ""); code != 1 || !strings.Contains(got, want) {
			t.Errorf("meridian %s: exit code %d and\n%s\nwant 1 and %q", line, code, got, want)
		}
	}
}

package cli

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestWaitsAreAnnounced(t *testing.T) {
	t.Parallel()
	const until = `\. The time limit is 1ms, until \d{4}-\d\d-\d\d [\d:]{8}Z\.\n`
	for _, c := range []struct {
		before, line string
		notice       string // a regular expression
		progress     string // follows the notice if standard output is JSON
	}{
		{"", "drain pool/web-eu --reason x", `the TTL window of pool/web-eu to close.*\. The time limit is 10m\w* beyond the window\.\n`, "drained: cached answers"},
		{"", "drain pool/web-eu --reason x --until-below 2% --timeout 1ms", `the TTL window .* traffic to fall below 2%` + until, "waiting: DNS caches"},
		{"drain pool/web-eu --reason x --no-wait", "undrain pool/web-eu --wait", `pool/web-eu to be up .*\. There is no time limit\.\n`, "is up and eligible"},
		{"force down pool/web-eu --reason x", "lift pool/web-eu --wait --timeout 1ms", `pool/web-eu to be up .*` + until, ""},
		{"", "zone status example.com --wait secure --max-wait 1ms", `zone example.com to be secure` + until, "Zone example.com is unsigned"},
		{"", "zone secondary add example.org --primary 192.0.2.53 --timeout 1ms", `the transfer of example.org` + until, ""},
	} {
		for _, format := range []string{"table", "json"} {
			node := loadedNode(t)
			node.SetVerdict("web-us-east/a@web", policy.Up)
			node.SetVerdict("web-eu/a@web", policy.Up)
			addr := apiServer(t, node).URL
			if c.before != "" {
				runLine(t, addr, c.before, "")
			}

			var out, errs bytes.Buffer
			execute(t.Context(), append(strings.Fields(c.line), "-o", format, "--addr", addr, "--token", webtest.Token), strings.NewReader(""), &out, &errs)

			want := "(?m)^Waiting for " + c.notice
			if format == "json" {
				want += "(?s:.*)" + c.progress
			}
			if !regexp.MustCompile(want).Match(errs.Bytes()) {
				t.Errorf("%s -o %s: standard error is\n%s\nwant a match for %s", c.line, format, &errs, want)
			}
			if strings.Contains(out.String(), "Waiting for") || (format == "json" && out.Len() > 0 && !json.Valid(out.Bytes())) {
				t.Errorf("%s -o %s: standard output is\n%s\nwant only the result", c.line, format, &out)
			}
		}
	}
}

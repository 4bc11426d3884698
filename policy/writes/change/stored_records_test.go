package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestStoredRecordsNeedNotPassNewerChecks(t *testing.T) {
	const pools = `pools: [{name: h, endpoints: [{name: a, records: {HTTPS: ["1 . no-default-alpn"]}}]}]`
	cl := startCluster(t).withLevel(feature.Latest)
	old, edited := mergeYAML(t, pools), mergeYAML(t, strings.Replace(pools, "1 .", "2 .", 1))
	mustEqual(t, "a new endpoint passes", document.CheckNewRecords(&old.Config, cl.s) == nil, false)
	cl.accept(old)
	mustEqual(t, "the stored endpoint passes", document.CheckNewRecords(cl.s.Config(), cl.s) == nil, true)
	mustEqual(t, "an edited endpoint passes", document.CheckNewRecords(&edited.Config, cl.s) == nil, false)

	const text = "$TTL 60\n@ SOA ns h 1 3600 600 86400 60\n@ NS ns.example.net.\nh HTTPS 1 . no-default-alpn\n"
	_, _, err := zonefile.Parse(strings.NewReader(text), name("example.com"), "", zonefile.Limits{})
	mustEqual(t, "an import passes", err == nil, false)
	if _, err := zonefile.ParseExport(strings.NewReader(text), name("example.com"), ""); err != nil {
		t.Errorf("an export: %v", err)
	}
}

package policy_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestInsideIsValidated(t *testing.T) {
	const steer = `"steer": {"pool": "p"}`
	const inside = `"inside": {"sources": ["10.0.0.0/8"], ` + steer + `}`
	for service, want := range map[string]string{
		inside:                                                               "",
		steer + "," + inside:                                                 "",
		`"lastResort": "all",` + inside:                                      "the service has no \"steer\" section",
		`"steer": {"fence": true},` + inside:                                 "a branch needs exactly one",
		`"inside": {` + steer + `}`:                                          "the \"inside\" section has no sources",
		`"inside": {"sources": ["10.0.0.0/8"]}`:                              "a branch needs exactly one",
		`"inside": {"sources": ["::/0"], ` + steer + `}`:                     "to everybody",
		`"inside": {"sources": ["10.0.0.1/8"], ` + steer + `}`:               "has host bits set",
		`"inside": {"sources": ["10.0.0.0/8", "10.0.0.0/8"], ` + steer + `}`: "listed twice",
		`"inside": {"sources": ["10.0.0.0/8"], "steer": {"pool": "gone"}}`:   `there is no pool "gone"`,
	} {
		var c policy.Config
		text := `{"pools": [{"name": "p", "endpoints": [{"name": "a", "address": "10.0.0.1"}]}], "services": [{"name": "www.example.com", ` + service + `}]}`
		if err := json.Unmarshal([]byte(text), &c); err != nil {
			t.Fatal(err)
		}
		if err := c.Validate(); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", service, err, want)
		}
		if got := c.Feature(); got != feature.Inside {
			t.Errorf("%s needs level %d, want %d", service, got, feature.Inside)
		}
	}
}

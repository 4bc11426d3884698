package monitor

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/jsonform"
)

func TestParseJSONPath(t *testing.T) {
	for text, want := range map[string]string{
		"$": "", "$.a.b[0]": "a b 0", `$["a b"]['c.d'][12]`: "a b c.d 12", "$.a-b": "a-b",
		"a": "!", "": "!", "$.": "!", "$..a": "!", "$.*": "!", "$[*]": "!", "$[-1]": "!", "$[1": "!", `$["a]`: "!", "$[": "!", "$a": "!", "$[1:2]": "!", "$[]": "!",
		"$" + strings.Repeat(".a", 33): "!",
	} {
		steps, err := ParseJSONPath(text)
		var got []string
		for _, s := range steps {
			if s.Name != nil {
				got = append(got, *s.Name)
			} else {
				got = append(got, jsonform.String(s.Index))
			}
		}

		if (err != nil) != (want == "!") || (err == nil && strings.Join(got, " ") != want) {
			t.Errorf("%q: %q %v, want %q", text, got, err, want)
		}
	}
}

package zonecmd

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestTSIGKeyFiles(t *testing.T) {
	fields := strings.NewReplacer("{name}", "my-key", "{algorithm}", "hmac-sha512", "{secret}", "//ab//c=", "\n", "\r\n")
	for _, text := range []string{
		tsigFormats["bind"], tsigFormats["knot"], tsigFormats["nsd"], tsigFormats["line"],
		"key:\n algorithm: {algorithm}\n name: \"{name}\"\n secret: \"{secret}\"\n",
		"zone:\n name: example.com\nkey:\n secret: \"{secret}\"\n algorithm: {algorithm}\n name: {name}\nzone:\n name: example.net\n",
		tsigFormats["knot"] + "remote:\n  - id: primary\n    key: {name}\n",
		"# " + tsigFormats["line"] + tsigFormats["knot"],
		"# key old { secret \"x\"; };\n/* key\nolder { secret \"y\"; }; */ key {name}. { // the secret follows\nsecret \"{secret}\"; algorithm {algorithm}; };",
		tsigFormats["bind"] + `zone "example.com" { allow-update { key {name}; }; };`,
	} {
		text = fields.Replace(text)
		two := text + "\nkey other { secret \"z\"; };"
		for text, key := range map[string]api.TSIGKeyWrite{text: {}, two: {Name: "My-Key."}} {
			if err := parseTSIGKeyFile(text, &key); err != nil || key.Name != "my-key" || key.Algorithm != "hmac-sha512" || key.Secret != "//ab//c=" {
				t.Errorf("%s: got %+v, %v", text, key, err)
			}
		}

		if parseTSIGKeyFile(two, &api.TSIGKeyWrite{}) == nil || parseTSIGKeyFile(two, &api.TSIGKeyWrite{Name: "missing"}) == nil {
			t.Errorf("%s: picked a key without a matching name", two)
		}
	}
}

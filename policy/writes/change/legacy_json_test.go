package change

import (
	"strings"
	"testing"
)

// The wanted texts are those of Go 1.26.
func TestTypeErrorsKeepTheirLegacyPaths(t *testing.T) {
	for body, want := range map[string]string{
		`7`:                                    "number into Go value of type change.PutConfig",
		`{"config":{"pools":7}}`:               "number into Go struct field Config.config.pools of type []policy.Pool",
		`{"config":{"pools":[{},{"name":7}]}}`: "number into Go struct field Pool.config.pools.name of type string",
		`{"config":{"pools":[{"endpoints":[{"name":7}]}]}}`: "number into Go struct field Endpoint.config.pools.endpoints.name of type string",
	} {
		_, err := Decode([]byte("\x01\x1b" + `{"kind":"config.put","v":1}` + body))
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: got %v, want %q at the end", body, err, want)
		}
	}
}

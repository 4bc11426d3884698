package change

import (
	"bytes"
	"encoding/json"
	"testing"
)

// The shortcut accepts only what package json would write for its result.
func FuzzPlainRecord(f *testing.F) {
	const usual = `{"seq":7,"hash":"0a","entry":{"seq":7}}`
	for _, seed := range []string{
		usual,
		`{"seq":7,"hash":"0a","entry":{"seq":7},"note":"refused"}`,
		`{"seq":07,"hash":"0a","entry":{}}`,
		`{"seq":7,"hash":"0\a","entry":{}}`,
		`{"seq":7,"hash":"0a","entry":{"seq": 7}}`,
		`{"seq":7,"hash":"0a","entry":}`,
	} {
		f.Add([]byte(seed))
	}

	f.Fuzz(func(t *testing.T, value []byte) {
		r, ok := parsePlainRecord(value)
		if ok && bytes.HasSuffix(value, []byte(`"}`)) {
			t.Errorf("%s has a note", value)
		}

		ok = ok && isCanonical(r.Entry)
		written, _ := json.Marshal(r)
		if (ok && !bytes.Equal(written, value)) || (!ok && string(value) == usual) {
			t.Errorf("%s gives %s, %v", value, written, ok)
		}
	})
}

package web_test

import (
	"bytes"
	encoding "encoding/binary" // binary is taken in this package
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestSmallBackupCannotExpandBeyondTheBudget(t *testing.T) {
	r := newLimitedRig(t, 32<<20, 100)
	for name, value := range map[string]string{
		"bytes":   `"` + strings.Repeat("x", 20<<20) + `"`,
		"objects": `{"spec":{"endpoints":[` + repeatItems(200_000, "{}") + `]}}`,
	} {
		var file bytes.Buffer
		w, err := backup.NewWriter(&file, backup.Header{})
		if err != nil {
			t.Fatal(err)
		}

		w.Write(append(encoding.AppendUvarint([]byte("MERIDIAN STATE 1\np\x01a"), uint64(len(value))), value...))
		if err := w.Close(); err != nil || file.Len() > 64<<10 {
			t.Fatalf("%s: %d bytes, %v", name, file.Len(), err)
		}
		r.callRaw("POST", "/api/v1/restore", file.String(), "Content-Type", "application/octet-stream", "Authorization", "Bearer "+webtest.Token).wantProblem(413, "too-large")
	}
}

package membership

import (
	"bytes"
	"strings"
	"testing"
)

func TestNewToken(t *testing.T) {
	for given, good := range map[string]bool{
		"12345678": true, "1234567": false, "correct horse": false, "tab\there-long": false, "line\nbreak-long": false,
		strings.Repeat("x", 200): true,
	} {
		token, record, err := newAdminToken(given)
		if good != (err == nil) {
			t.Errorf("newAdminToken(%q) = %v, want accepted: %t", given, err, good)
		}
		if good && (token != given || record.Role != "admin" || len(record.Hash) != 32 || bytes.Contains(record.Hash, []byte(given))) {
			t.Errorf("%q gives %q, %+v", given, token, record)
		}
		if err != nil && strings.Contains(err.Error(), given) {
			t.Errorf("the error repeats the token: %v", err)
		}
	}

	a, first, err := newAdminToken("")
	b, second, err2 := newAdminToken("")
	if err != nil || err2 != nil || a == b || first.ID == second.ID || len(a) < 4+43 {
		t.Errorf("random ones: %q, %q, %v, %v", a, b, err, err2)
	}
}

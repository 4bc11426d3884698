package login

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

const password = "correct horse battery"

// TestHasher checks, among other things, that a login costs the same for unknown and known users.
func TestHasher(t *testing.T) {
	h := NewHasher()
	if ok, err := h.Matches(t.Context(), "", "nobody's"); ok || err != nil {
		t.Errorf("%v %v: the hash of nobody lets somebody in", ok, err)
	}

	real, err := h.Hash(t.Context(), password)
	if err != nil {
		t.Fatal(err)
	}

	cost := func(phc string) string { return strings.Join(strings.Split(phc, "$")[:4], "$") }
	if cost(real) != "$argon2id$v=19$m=19456,t=2,p=1" || cost(h.dummyHash) != cost(real) {
		t.Errorf("%s and %s", cost(real), cost(h.dummyHash))
	}
	if ok, _ := h.Matches(t.Context(), real, password); !ok {
		t.Error("the right password")
	}
	if ok, _ := h.Matches(t.Context(), real, password+"x"); ok {
		t.Error("the wrong password")
	}

	for _, damaged := range []string{"x", "$argon2i$v=19$m=1,t=1,p=1$c2FsdA$c3Vt", strings.Replace(real, "m=19456", "m=999999999", 1), strings.Replace(real, "p=1", "p=0", 1), real[:len(real)-30]} {
		if ok, err := h.Matches(t.Context(), damaged, password); ok || err == nil {
			t.Errorf("matching the damaged hash %s returns %v, %v; want false and an error", damaged, ok, err)
		}
	}
}

func TestBusyHasherRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := NewHasher()
		for range maxConcurrentHashes {
			h.slots <- struct{}{}
		}

		if _, err := h.Hash(t.Context(), password); apierr.KindOf(err) != apierr.TooMany {
			t.Errorf("hashing with all slots taken returns %v, want too many requests", err)
		}
	})
}

func TestPasswordLengthIgnoresSpaces(t *testing.T) {
	for password, want := range map[string]string{
		strings.Repeat(" ", 20):     "is blank",
		"\u00a0\t" + "            ": "is blank",
		"      short      ":         "(5 characters",
		"correct horse battery":     "",
	} {
		err := ValidatePassword("/password", password)
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("validating %q returns %v, want an error with %q, or none if that is empty", password, err, want)
		}
	}
}

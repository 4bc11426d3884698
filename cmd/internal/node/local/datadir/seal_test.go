package datadir

import (
	"bytes"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestSealAndOpen(t *testing.T) {
	k, other := WithKey(RandomBytes(32)), WithKey(RandomBytes(32))
	for _, value := range [][]byte{nil, []byte("x"), RandomBytes(4096)} {
		sealed, err := k.Seal("probe-token", value)
		if err != nil {
			t.Fatal(err)
		}
		if len(value) > 1 && bytes.Contains(sealed, value) {
			t.Error("the value is in clear")
		}
		if got, err := k.Unseal("probe-token", sealed); err != nil || !bytes.Equal(got, value) {
			t.Errorf("opened %d bytes, %v", len(got), err)
		}
		if again, _ := k.Seal("probe-token", value); bytes.Equal(again, sealed) {
			t.Error("sealed twice alike: the nonce is not random")
		}

		for what, open := range map[string]func() ([]byte, error){
			"another name": func() ([]byte, error) { return k.Unseal("probe-token2", sealed) },
			"another key":  func() ([]byte, error) { return other.Unseal("probe-token", sealed) },
			"cut":          func() ([]byte, error) { return k.Unseal("probe-token", sealed[:len(sealed)-1]) },
			"a stump":      func() ([]byte, error) { return k.Unseal("probe-token", sealed[:5]) },
			"nothing":      func() ([]byte, error) { return k.Unseal("probe-token", nil) },
			"no key":       func() ([]byte, error) { return (&Dir{}).Unseal("probe-token", sealed) },
		} {
			if got, err := open(); err == nil || got != nil {
				t.Errorf("%s: opened %q", what, got)
			} else if what != "no key" && !strings.Contains(err.Error(), "probe-token") {
				t.Errorf("%s: %v does not name the secret", what, err)
			}
		}

		for i := range sealed {
			bad := bytes.Clone(sealed)
			bad[i] ^= 1
			if _, err := k.Unseal("probe-token", bad); err == nil {
				t.Fatalf("opened with byte %d damaged", i)
			}
			if i > 64 {
				break
			}
		}
	}

	if _, err := (&Dir{}).Seal("x", nil); apierr.KindOf(err) != apierr.Unavailable {
		t.Errorf("without a key: %v", err)
	}
}

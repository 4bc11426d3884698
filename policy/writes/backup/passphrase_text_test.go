package backup

import (
	"encoding/json"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestParsePassphrase(t *testing.T) {
	for _, file := range []string{
		"a b", "a b\n", "a b\r\n", "\na b\n\n", "a b\n  ", "a b\r\n \t\r\n", "\ufeffa b\r\n", "\xff\xfea\x00 \x00b\x00\r\x00\n\x00",
	} {
		if got, err := ParsePassphrase([]byte(file)); got != "a b" || err != nil {
			t.Errorf("ParsePassphrase(%q) = %q, %v; want a b", file, got, err)
		}
	}

	for _, file := range []string{"a\nb", "a\tb", "a\x00 \x00b\x00"} {
		if got, err := ParsePassphrase([]byte(file)); err == nil {
			t.Errorf("ParsePassphrase(%q) = %q, want an error", file, got)
		}
	}
}

func TestKeyBackupWithByteOrderMarkOpens(t *testing.T) {
	zone := dnszone.MustName("example.com")
	file := ZoneKeys{Format: zoneKeysFormat, Zone: zone, Lock: *NewLightLock(make([]byte, SaltSize))}
	key, err := file.Lock.DeriveKey(ByteOrderMark + "correct horse")
	if err != nil {
		t.Fatal(err)
	}

	file.Keys = []lockedKey{{Private: key.Seal(zoneKeyName(zone, nil), []byte("not a key"))}}
	text, _ := json.Marshal(file) // these types always encode
	for passphrase, wantWrong := range map[string]bool{"correct horse": false, "correct house": true} {
		if _, err := UnlockZoneKeys(zone, text, passphrase); (err == errWrongKeyPassphrase) != wantWrong {
			t.Errorf("with %q: %v, want a wrong passphrase: %t", passphrase, err, wantWrong)
		}
	}
}

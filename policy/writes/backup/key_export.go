package backup

import (
	"encoding/json"
	"fmt"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

// zoneKeysFormat identifies the format and version of a key export.
const zoneKeysFormat = "meridian-zone-keys-1"

// ZoneKeys is a backup of one zone's DNSSEC keys. It is saved as JSON.
type ZoneKeys struct {
	Format string       `json:"format"`
	Zone   dnszone.Name `json:"zone"`
	Lock   Lock         `json:"lock"`
	Keys   []lockedKey  `json:"keys"`
}

// lockedKey is one exported key: its DNSKEY record and its encrypted private key.
type lockedKey struct {
	DNSKEY  []byte `json:"dnskey"`
	Private []byte `json:"private"` // PKCS #8, encrypted
}

// zoneKeyName returns the name under which the private key of a DNSKEY record is sealed.
func zoneKeyName(zone dnszone.Name, record []byte) string { return fmt.Sprintf("%s/%x", zone, record) }

// LockZoneKeys encrypts keys under a passphrase. salt is SaltSize random bytes.
func LockZoneKeys(zone dnszone.Name, pairs []dnskey.Pair, passphrase string, salt []byte) (*ZoneKeys, error) {
	if err := CheckPassphrase(passphrase); err != nil {
		return nil, err
	}

	file := &ZoneKeys{Format: zoneKeysFormat, Zone: zone, Lock: *NewLock(salt)}
	key, err := file.Lock.DeriveKey(passphrase)
	if err != nil {
		return nil, err
	}

	for _, p := range pairs {
		file.Keys = append(file.Keys, lockedKey{p.DNSKEY, key.Seal(zoneKeyName(zone, p.DNSKEY), p.PKCS8)})
	}
	return file, nil
}

// UnlockZoneKeys parses and decrypts the backup of a zone's keys.
func UnlockZoneKeys(zone dnszone.Name, text []byte, passphrase string) (pairs []dnskey.Pair, err error) {
	var file ZoneKeys
	switch err := json.Unmarshal(text, &file); {
	case err != nil || file.Format != zoneKeysFormat:
		return nil, apierr.Errorf(apierr.Invalid, "this is not a complete key backup from meridian zone key export")
	case file.Zone != zone:
		return nil, apierr.Errorf(apierr.Invalid, "this is the key backup of zone %s, not %s", file.Zone, zone)
	case passphrase == "":
		return nil, apierr.Errorf(apierr.Invalid, "this key backup needs its passphrase (--passphrase-file)")
	}

	for _, spelling := range Spellings(passphrase) {
		if pairs, err = file.unlock(spelling); err != errWrongKeyPassphrase {
			break
		}
	}
	return pairs, err
}

var errWrongKeyPassphrase = apierr.Errorf(apierr.Invalid, "the passphrase is wrong, or the key backup is damaged")

func (file *ZoneKeys) unlock(passphrase string) (pairs []dnskey.Pair, _ error) {
	key, err := file.Lock.DeriveKey(passphrase)
	if err != nil {
		return nil, err
	}

	for _, k := range file.Keys {
		pair := dnskey.Pair{DNSKEY: k.DNSKEY}
		if pair.PKCS8, err = key.Open(zoneKeyName(file.Zone, k.DNSKEY), k.Private); err != nil {
			return nil, errWrongKeyPassphrase
		}
		if _, err := pair.Signer(); err != nil {
			return nil, err
		}
		pairs = append(pairs, pair)
	}

	return pairs, nil
}

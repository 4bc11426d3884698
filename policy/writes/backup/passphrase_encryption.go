package backup

import (
	"crypto/cipher"
	"crypto/sha256"
	"encoding/hex"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// SaltSize is the size of a Lock's salt, in bytes.
const SaltSize = 16

// Lock holds the argon2id parameters that derive the key for a backup's credentials from a passphrase.
type Lock struct {
	Salt   []byte `json:"salt"`
	Passes uint32 `json:"passes"`
	Memory uint32 `json:"memory"` // KiB
}

// The argon2id cost for new backups, from the low-memory recommendation of RFC 9106 section 4, and the maximum cost
// that a file may request.
const (
	passes    = 3
	memory    = 64 << 10
	maxPasses = 16
	maxMemory = 1 << 20
	threads   = 4
)

// MinPassphrase is the minimum length of a passphrase, in characters. Anyone with the file can make unlimited guesses.
const MinPassphrase = 12

// NewLock returns the parameters for a new backup. salt must be SaltSize random bytes that no other backup uses.
func NewLock(salt []byte) *Lock { return &Lock{salt, passes, memory} }

// NewLightLock is like [NewLock] for a passphrase that is as hard to guess as a key. Its key costs next to nothing.
func NewLightLock(salt []byte) *Lock { return &Lock{salt, 1, 8 * threads} }

// Key seals and unseals the credentials in one backup.
type Key struct{ aead cipher.AEAD }

// DeriveKey derives the key from a passphrase. It fails if the parameters are out of range.
func (l *Lock) DeriveKey(passphrase string) (*Key, error) {
	if len(l.Salt) != SaltSize || l.Passes < 1 || l.Passes > maxPasses || l.Memory < 1 || l.Memory > maxMemory {
		return nil, apierr.Errorf(apierr.Invalid, "this version does not support the backup's key derivation settings")
	}
	aead, err := chacha20poly1305.NewX(argon2.IDKey([]byte(passphrase), l.Salt, l.Passes, l.Memory, threads, chacha20poly1305.KeySize))
	return &Key{aead}, err
}

// nonce derives the nonce from a name. That is safe, because each backup has its own key and seals each name once.
func nonce(name string) []byte {
	sum := sha256.Sum256([]byte(name))
	return sum[:chacha20poly1305.NonceSizeX]
}

// Seal encrypts a value, bound to its name.
func (k *Key) Seal(name string, value []byte) []byte {
	return k.aead.Seal(nil, nonce(name), value, []byte(name))
}

// Open decrypts the output of Seal. It fails if the key comes from another passphrase.
func (k *Key) Open(name string, sealed []byte) ([]byte, error) {
	return k.aead.Open(nil, nonce(name), sealed, []byte(name))
}

// Check returns a sealed empty value. It tells a wrong passphrase even if a backup has no credentials.
func (k *Key) Check() string { return hex.EncodeToString(k.Seal("backup/check", nil)) }

// CheckPassphrase returns an error if the passphrase is shorter than MinPassphrase.
func CheckPassphrase(text string) error {
	if n := utf8.RuneCountInString(text); n < MinPassphrase {
		return apierr.Errorf(apierr.Invalid, "the passphrase has %d characters; use at least %d, because anyone with the file can make unlimited guesses", n, MinPassphrase)
	}
	return nil
}

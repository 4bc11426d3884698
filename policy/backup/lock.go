package backup

import (
	"crypto/cipher"
	"crypto/sha256"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/meridian-gtm/meridian/policy"
)

// SaltSize is how many random octets a Lock begins with.
const SaltSize = 16

// Lock says how a passphrase becomes the key of the credentials in a backup, by argon2id.
type Lock struct {
	Salt   []byte `json:"salt"`
	Passes uint32 `json:"passes"`
	Memory uint32 `json:"memory"` // KiB
}

// The cost of a key, as RFC 9106 section 4 has it for where memory is short, and the most that a file may ask for.
const (
	passes    = 3
	memory    = 64 << 10
	maxPasses = 16
	maxMemory = 1 << 20
	threads   = 4
)

// MinPassphrase is the least length of a passphrase, in characters: whoever has the file may try as often as they like.
const MinPassphrase = 12

// NewLock makes a lock for one backup, of random octets that no other has.
func NewLock(salt []byte) *Lock { return &Lock{salt, passes, memory} }

// Key is what seals the credentials of one backup.
type Key struct{ aead cipher.AEAD }

// Key is that of a passphrase.
func (l *Lock) Key(passphrase string) (*Key, error) {
	if len(l.Salt) != SaltSize || l.Passes < 1 || l.Passes > maxPasses || l.Memory < 1 || l.Memory > maxMemory {
		return nil, policy.Errorf(policy.Invalid, "this version does not support the backup's key derivation settings")
	}
	aead, err := chacha20poly1305.NewX(argon2.IDKey([]byte(passphrase), l.Salt, l.Passes, l.Memory, threads, chacha20poly1305.KeySize))
	return &Key{aead}, err
}

// nonce is that of a name. The key is one backup's own, in which each name is sealed once.
func nonce(name string) []byte {
	sum := sha256.Sum256([]byte(name))
	return sum[:chacha20poly1305.NonceSizeX]
}

// Seal encrypts a value, bound to its name.
func (k *Key) Seal(name string, value []byte) []byte {
	return k.aead.Seal(nil, nonce(name), value, []byte(name))
}

// Open decrypts what Seal made. It fails for another passphrase.
func (k *Key) Open(name string, sealed []byte) ([]byte, error) {
	return k.aead.Open(nil, nonce(name), sealed, []byte(name))
}

// CheckPassphrase refuses one that is soon found.
func CheckPassphrase(text string) error {
	if n := utf8.RuneCountInString(text); n < MinPassphrase {
		return policy.Errorf(policy.Invalid, "the passphrase has %d characters; use at least %d, because anyone with the file can make unlimited guesses", n, MinPassphrase)
	}
	return nil
}

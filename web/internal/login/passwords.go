package login

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/crypto/argon2"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// The argon2id parameters, as recommended by OWASP's Password Storage Cheat Sheet.
const (
	hashMemory          = 19 << 10 // KiB
	hashPasses          = 2
	hashThreads         = 1
	hashSalt            = 16
	hashSize            = 32
	maxConcurrentHashes = 4 // otherwise logins could exhaust the node's memory
	hashWait            = 2 * time.Second
)

// Hasher hashes and verifies passwords with argon2id, at most maxConcurrentHashes at a time.
type Hasher struct {
	slots     chan struct{}
	dummyHash string // compared for an unknown user, so that the check takes equally long
}

// NewHasher returns a Hasher with all of its slots free.
func NewHasher() *Hasher {
	return &Hasher{
		slots:     make(chan struct{}, maxConcurrentHashes),
		dummyHash: formatPHC(make([]byte, hashSalt), make([]byte, hashSize)),
	}
}

// ValidatePassword checks the length of a new password. at is its JSON pointer.
func ValidatePassword(at, password string) error {
	var p apierr.Problems
	switch n := utf8.RuneCountInString(strings.TrimSpace(password)); {
	case n == 0 && password != "":
		p.Add(at, "the password is blank; use at least %d characters", policy.MinPassword)
	case n < policy.MinPassword:
		p.Add(at, "the password is too short (%d characters, ignoring leading and trailing spaces); use at least %d", n, policy.MinPassword)
	case len(password) > policy.MaxPassword:
		p.Add(at, "the password is too long (%d bytes); the limit is %d", len(password), policy.MaxPassword)
	}
	return p.Err("the password is not valid")
}

// acquire waits up to hashWait for a hashing slot.
func (h *Hasher) acquire(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, hashWait)
	defer cancel()
	select {
	case h.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return apierr.Errorf(apierr.TooMany, "this node is handling too many log-ins; try again")
	}
}

// release frees a slot for hashing.
func (h *Hasher) release() { <-h.slots }

// Hash returns the hash of password with a new salt, as a PHC string.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	if err := h.acquire(ctx); err != nil {
		return "", err
	}
	defer h.release()
	salt := make([]byte, hashSalt)
	rand.Read(salt) // never fails (crypto/rand, Go 1.24)
	return hashPassword([]byte(password), salt), nil
}

// hashPassword returns the argon2id hash of password as a PHC string.
func hashPassword(password, salt []byte) string {
	return formatPHC(salt, argon2.IDKey(password, salt, hashPasses, hashMemory, hashThreads, hashSize))
}

// formatPHC encodes a salt and hash, with the current parameters, in the PHC string format.
func formatPHC(salt, sum []byte) string {
	b64 := base64.RawStdEncoding.EncodeToString
	return fmt.Sprintf("$argon2id$v=%d$m=%d,t=%d,p=%d$%s$%s", argon2.Version, hashMemory, hashPasses, hashThreads, b64(salt), b64(sum))
}

// Matches reports whether password matches a PHC string. An empty phc stands for an unknown user: it takes equally long
// and never matches.
func (h *Hasher) Matches(ctx context.Context, phc, password string) (bool, error) {
	if err := h.acquire(ctx); err != nil {
		return false, err
	}
	defer h.release()

	unknownUser := phc == ""
	if unknownUser {
		phc = h.dummyHash
	}

	var version, memory, passes int
	var threads uint8
	parts := strings.Split(phc, "$") // "", argon2id, v=19, m=..., salt, sum
	if len(parts) != 6 || parts[1] != "argon2id" {
		return false, fmt.Errorf("the password hash has an unknown format")
	}
	if n, _ := fmt.Sscanf(parts[2]+" "+parts[3], "v=%d m=%d,t=%d,p=%d", &version, &memory, &passes, &threads); n != 4 ||
		version != argon2.Version || memory < 1 || memory > 1<<18 || passes < 1 || passes > 16 || threads < 1 {
		return false, fmt.Errorf("the password hash uses cost parameters that this version does not support")
	}

	salt, err1 := base64.RawStdEncoding.DecodeString(parts[4])
	sum, err2 := base64.RawStdEncoding.DecodeString(parts[5])
	if err1 != nil || err2 != nil || len(sum) < 16 || len(sum) > 128 {
		return false, fmt.Errorf("the password hash is damaged")
	}

	got := argon2.IDKey([]byte(password), salt, uint32(passes), uint32(memory), threads, uint32(len(sum)))
	return subtle.ConstantTimeCompare(got, sum) == 1 && !unknownUser, nil
}

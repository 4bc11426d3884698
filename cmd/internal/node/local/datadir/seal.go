package datadir

import (
	"errors"
	"fmt"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// AuthorityKeyName is the name under which the key of the cluster's certificate authority is sealed.
const AuthorityKeyName = policy.AuthoritySealName

// Seal encrypts a value with the cluster key (XChaCha20-Poly1305), bound to its name.
func (d *Dir) Seal(name string, value []byte) ([]byte, error) {
	key := d.Key()
	if key == nil {
		return nil, apierr.Errorf(apierr.Unavailable, "this node has no encryption key: it has not joined a cluster, or has not yet fetched the key from another node")
	}

	aead, err := chacha20poly1305.NewX(key)
	if err != nil {
		return nil, err
	}

	nonce := RandomBytes(aead.NonceSize())
	return aead.Seal(nonce, nonce, value, []byte(name)), nil
}

// Unseal decrypts a value that Seal encrypted under the same name, with the cluster key or a spare key.
func (d *Dir) Unseal(name string, sealed []byte) ([]byte, error) {
	keys := d.keys()
	if len(keys) == 0 {
		return nil, errors.New("this node has no cluster key (the key that encrypts stored secrets), so it cannot decrypt the secret")
	}
	if len(sealed) < chacha20poly1305.NonceSizeX {
		return nil, fmt.Errorf("the secret %q is damaged: its stored value is too short to decrypt", name)
	}

	for _, key := range keys {
		aead, err := chacha20poly1305.NewX(key)
		if err != nil {
			return nil, err
		}

		if value, err := aead.Open(nil, sealed[:aead.NonceSize()], sealed[aead.NonceSize():], []byte(name)); err == nil {
			return value, nil
		}
	}
	return nil, fmt.Errorf("the secret %q cannot be decrypted with this cluster's key", name)
}

// Secret returns the unsealed value of one of a state's secrets.
func (d *Dir) Secret(s *policy.State, name string) (string, error) {
	secret, ok := s.Secrets.Get(name)
	if !ok {
		return "", fmt.Errorf("there is no secret %q", name)
	}

	value, err := d.Unseal(name, secret.Sealed)
	return string(value), err
}

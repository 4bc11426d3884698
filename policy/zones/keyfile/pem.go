// Package keyfile parses and formats the DNSSEC key files of BIND, Knot DNS and PowerDNS. It works on their contents and opens no
// files, and its errors never quote private keys. Start reading at [ReadBIND].
package keyfile

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

const pemType = "PRIVATE KEY"

// ReadPEM reads a private key from Knot DNS's key store. The file does not hold the DNSKEY flags.
func ReadPEM(text []byte, flags uint16) (dnskey.Pair, error) {
	text, err := textfile.Decode(text, "")
	if err != nil {
		return dnskey.Pair{}, err
	}

	var keys []crypto.PrivateKey
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		key, err := parseBlock(block)
		if err != nil {
			return dnskey.Pair{}, fmt.Errorf("cannot read the private key: %w", err)
		}
		if key != nil {
			keys = append(keys, key)
		}
	}

	if len(keys) != 1 {
		return dnskey.Pair{}, fmt.Errorf("expected one PEM private key (BEGIN PRIVATE KEY), but found %d", len(keys))
	}
	return dnskey.PairOf(keys[0], flags)
}

// parseBlock parses a private key from a PEM block. It returns nil for a block of another type.
func parseBlock(block *pem.Block) (crypto.PrivateKey, error) {
	if block.Type == "ENCRYPTED "+pemType || block.Headers["DEK-Info"] != "" {
		return nil, errors.New("it is encrypted with a passphrase; decrypt it with openssl pkey first")
	}

	switch block.Type {
	case pemType:
		return x509.ParsePKCS8PrivateKey(block.Bytes)
	case "EC " + pemType:
		return x509.ParseECPrivateKey(block.Bytes)
	case "RSA " + pemType:
		return x509.ParsePKCS1PrivateKey(block.Bytes)
	}
	return nil, nil
}

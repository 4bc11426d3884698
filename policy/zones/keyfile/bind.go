package keyfile

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"encoding/base64"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const (
	scalarSize = 32 // of P-256 and Ed25519 private keys, in bytes
	timeFormat = "20060102150405"
)

var algorithmNames = map[uint8]string{dnskey.RSASHA256: "RSASHA256", dnskey.ECDSAP256: "ECDSAP256SHA256", dnskey.Ed25519: "ED25519"}

// rsaFields names the numbers of an RSA key in a .private file. The last three follow from the others.
var rsaFields = []string{"Modulus", "PublicExponent", "PrivateExponent", "Prime1", "Prime2", "Exponent1", "Exponent2", "Coefficient"}

// ReadBIND reads a zone's key from the contents of its .key and .private files, and checks that they belong together.
func ReadBIND(zone dnszone.Name, keyText, privateText []byte) (dnskey.Pair, error) {
	record, err := readRecord(zone, keyText)
	if err != nil {
		return dnskey.Pair{}, err
	}

	public := dnskey.Pair{DNSKEY: record}
	if algorithmNames[public.Algorithm()] == "" {
		return dnskey.Pair{}, fmt.Errorf("the key has algorithm %d, which is an %w", public.Algorithm(), dnskey.ErrAlgorithm)
	}
	if flags := public.Flags(); flags != dnskey.FlagsZSK && flags != dnskey.FlagsKSK {
		return dnskey.Pair{}, fmt.Errorf("the key has flags %d, so it is revoked or not a zone key; expected 256 or 257", flags)
	}

	f, err := readFields(privateText)
	if err != nil {
		return dnskey.Pair{}, err
	}

	private, err := f.key(public.Algorithm())
	if err != nil {
		return dnskey.Pair{}, err
	}

	pair, err := dnskey.PairOf(private, public.Flags())
	if err == nil && !slices.Equal(pair.DNSKEY, record) {
		return dnskey.Pair{}, fmt.Errorf("the .key file holds key %d, but the .private file holds another key", dnskey.Tag(record))
	}
	return pair, err
}

// IsPrivate reports whether text is in the format of a .private file.
func IsPrivate(text []byte) bool {
	f, _ := readFields(text) // an unreadable file has no fields
	return f["Private-key-format"] != ""
}

// ReadPrivate reads a key from a .private file alone, as pdnsutil export-zone-key writes it. The file does not hold the
// DNSKEY flags.
func ReadPrivate(text []byte, flags uint16) (dnskey.Pair, error) {
	f, err := readFields(text)
	if err != nil {
		return dnskey.Pair{}, err
	}

	number, _, _ := strings.Cut(f["Algorithm"], " ")
	algorithm, err := strconv.ParseUint(number, 10, 8)
	if err != nil {
		return dnskey.Pair{}, errors.New(`the private key has no valid Algorithm line, such as "Algorithm: 13 (ECDSAP256SHA256)"`)
	}
	if algorithmNames[uint8(algorithm)] == "" {
		return dnskey.Pair{}, fmt.Errorf("the key has algorithm %d, which is an %w", algorithm, dnskey.ErrAlgorithm)
	}
	if n := bytes.Count(text, []byte("Private-key-format")); n > 1 {
		return dnskey.Pair{}, fmt.Errorf("the file holds %d private keys; give each its own file", n)
	}

	private, err := f.key(uint8(algorithm))
	if err != nil {
		return dnskey.Pair{}, err
	}
	return dnskey.PairOf(private, flags)
}

// OutOfUse reports whether the dates in a .private file keep its key out of the zone at the time now.
func OutOfUse(privateText []byte, now time.Time) bool {
	f, _ := readFields(privateText)                    // an unreadable file has no dates
	publish, _ := time.Parse(timeFormat, f["Publish"]) // zero if there is none
	remove, err := time.Parse(timeFormat, f["Delete"])
	return now.Before(publish) || (err == nil && now.After(remove))
}

// readRecord reads the DNSKEY record of a .key file.
func readRecord(zone dnszone.Name, text []byte) ([]byte, error) {
	text, err := textfile.Decode(text, "the .key file")
	if err != nil {
		return nil, err
	}

	var words []string
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, ";")
		words = append(words, strings.Fields(line)...)
	}

	at := slices.IndexFunc(words, func(word string) bool { return strings.EqualFold(word, "DNSKEY") })
	if at < 1 {
		return nil, errors.New("the .key file has no DNSKEY record")
	}
	if owner, err := dnszone.ParseName(words[0]); err != nil || owner != zone {
		return nil, fmt.Errorf("the key belongs to %.255q, not to zone %s", words[0], zone)
	}

	record, err := zonefile.ParseRData(dnszone.TypeDNSKEY, strings.Join(words[at+1:], " "), zone)
	if err != nil || len(record) < scalarSize {
		return nil, errors.New("the .key file must hold exactly one complete DNSKEY record")
	}
	return record, nil
}

// privateFields holds the "Name: value" lines of a .private file.
type privateFields map[string]string

// readFields parses the "Name: value" lines of a BIND .private file.
func readFields(text []byte) (privateFields, error) {
	text, err := textfile.Decode(text, "the .private file")
	f := privateFields{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, ":")
		f[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return f, err
}

// number decodes the named field as a base64 integer of at most maxBits bits.
func (f privateFields) number(name string, maxBits int) (*big.Int, error) {
	raw, err := base64.StdEncoding.DecodeString(f[name])
	n := new(big.Int).SetBytes(raw)
	if err != nil || len(raw) == 0 || n.BitLen() > maxBits {
		return nil, fmt.Errorf("the .private file has no valid %s line (base64, up to %d bits)", name, maxBits)
	}
	return n, nil
}

// key builds the private key of the given algorithm from the fields.
func (f privateFields) key(algorithm uint8) (crypto.PrivateKey, error) {
	switch {
	case !strings.HasPrefix(f["Private-key-format"], "v1."):
		return nil, errors.New(`the .private file has no "Private-key-format: v1.x" line`)
	case f["Label"] != "":
		return nil, errors.New("the private key is in a hardware security module, so it cannot be imported; instead, let Meridian sign the zone with its own keys, as a second signer beside the current provider (RFC 8901)")
	case algorithm == dnskey.RSASHA256:
		return f.rsaKey()
	}

	n, err := f.number("PrivateKey", 8*scalarSize)
	if err != nil {
		return nil, err
	}

	scalar := n.FillBytes(make([]byte, scalarSize)) // BIND omits leading zeros
	if algorithm == dnskey.Ed25519 {
		return ed25519.NewKeyFromSeed(scalar), nil
	}
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
}

// rsaKey builds an RSA private key from the fields of a BIND private key file.
func (f privateFields) rsaKey() (_ *rsa.PrivateKey, err error) {
	var n [5]*big.Int
	for i, maxBits := range [...]int{4096, 31, 4096, 4096, 4096} {
		if n[i], err = f.number(rsaFields[i], maxBits); err != nil {
			return nil, err
		}
	}
	return &rsa.PrivateKey{N: n[0], E: int(n[1].Int64()), D: n[2], Primes: n[3:]}, nil
}

// WriteBIND returns the base name and the contents of a key's .key and .private files. They mark the key as in use
// since active, which BIND and Knot DNS need before they sign with it. The zero time leaves those dates out.
func WriteBIND(zone dnszone.Name, pair dnskey.Pair, active time.Time) (base string, keyText, privateText []byte, err error) {
	key, err := pair.Signer()
	if err != nil {
		return "", nil, nil, err
	}

	record, err := zonefile.FormatRData(dnszone.TypeDNSKEY, pair.DNSKEY)
	if err != nil {
		return "", nil, nil, err
	}

	algorithm := pair.Algorithm()
	privateText = fmt.Appendf(nil, "Private-key-format: v1.3\nAlgorithm: %d (%s)\n", algorithm, algorithmNames[algorithm])
	if privateText, err = appendKey(privateText, key); err != nil {
		return "", nil, nil, err
	}
	if !active.IsZero() {
		privateText = fmt.Appendf(privateText, "Created: %s\nPublish: %[1]s\nActivate: %[1]s\n", active.UTC().Format(timeFormat))
	}

	name := strings.ReplaceAll(zone.FQDN(), "/", "%2F") // as in classless reverse zones
	base = fmt.Sprintf("K%s+%03d+%05d", name, algorithm, dnskey.Tag(pair.DNSKEY))
	return base, fmt.Appendf(nil, "%s IN DNSKEY %s\n", zone.FQDN(), record), privateText, nil
}

// appendKey appends the fields of a private key to the text of a .private file.
func appendKey(text []byte, key crypto.Signer) ([]byte, error) {
	add := func(name string, value []byte) {
		text = fmt.Appendf(text, "%s: %s\n", name, base64.StdEncoding.EncodeToString(value))
	}
	switch key := key.(type) {
	case ed25519.PrivateKey:
		add("PrivateKey", key.Seed())
	case *ecdsa.PrivateKey:
		scalar, err := key.Bytes()
		if err != nil {
			return nil, err
		}
		add("PrivateKey", scalar)
	case *rsa.PrivateKey:
		crt := key.Precomputed
		for i, n := range []*big.Int{key.N, big.NewInt(int64(key.E)), key.D, key.Primes[0], key.Primes[1], crt.Dp, crt.Dq, crt.Qinv} {
			add(rsaFields[i], n.Bytes())
		}
	}

	return text, nil
}

package nodetest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"testing"
	"time"
)

// Damages maps the name of each kind of disk damage to a function that inflicts it on a file.
var Damages = map[string]func(t *testing.T, path string){
	"missing": func(t *testing.T, path string) { Must(t, os.Remove(path)) },
	"empty":   func(t *testing.T, path string) { Must(t, os.Truncate(path, 0)) },
	"cut off": func(t *testing.T, path string) {
		info, err := os.Stat(path)
		Must(t, err)
		Must(t, os.Truncate(path, info.Size()/3)) // half of a bolt file may be unused
	},
	"one bit is flipped": func(t *testing.T, path string) {
		b, err := os.ReadFile(path)
		Must(t, err)
		b[len(b)/2] ^= 1
		Must(t, os.WriteFile(path, b, 0o600))
	},
	"unreadable": func(t *testing.T, path string) { // even by root
		Must(t, os.Remove(path))
		Must(t, os.Mkdir(path, 0o700))
	},
}

// WriteCertificate writes a self-signed certificate and a key, which matches it only if own is set.
func WriteCertificate(t *testing.T, cert, key string, serial int64, end time.Time, own bool) {
	t.Helper()
	var keys [2]*ecdsa.PrivateKey
	for i := range keys {
		k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		keys[i] = k
	}

	template := &x509.Certificate{SerialNumber: big.NewInt(serial), NotBefore: time.Unix(0, 0), NotAfter: end, DNSNames: []string{"localhost"}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &keys[0].PublicKey, keys[0])
	if err != nil {
		t.Fatal(err)
	}
	if !own {
		keys[0] = keys[1]
	}

	secret, err := x509.MarshalPKCS8PrivateKey(keys[0])
	if err != nil {
		t.Fatal(err)
	}

	for file, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "PRIVATE KEY", Bytes: secret}} {
		next := file + ".next"
		if err := os.WriteFile(next, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(next, file); err != nil { // a new inode, so the change shows whatever the file system's clock
			t.Fatal(err)
		}
	}
}

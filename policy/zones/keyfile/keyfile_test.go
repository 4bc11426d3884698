package keyfile

import (
	"bytes"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// The key of RFC 6605 section 6.1.
const (
	exampleKey = `; a comment
example.net. 3600 IN DNSKEY 257 3 13 (
   GojIhhXUN/u4v54ZQqGSnyhWJwaubCvTmeexv7bR6edb
   krSqQpF64cYbcB7wNcP+e+MAnLr+Wi9xMWyQLc8NAA== )
`
	exampleSecret  = "GU6SnQ/Ou+xC5RumuIUIuJZteXT2z0O/ok1s38Et6mQ="
	examplePrivate = "Private-key-format: v1.2\nAlgorithm: 13 (ECDSAP256SHA256)\nPrivateKey: " + exampleSecret + "\n"
)

var zone = dnszone.MustName("example.net")

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestFileEncodings(t *testing.T) {
	for name, save := range map[string]func(string) string{
		"clean":  func(s string) string { return s },
		"BOM":    func(s string) string { return "\ufeff" + s },
		"CRLF":   func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
		"no end": strings.TrimSpace,
		"UTF-16": func(s string) string {
			return must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(s))
		},
	} {
		pair, err := ReadBIND(zone, []byte(save(exampleKey)), []byte(save(examplePrivate)))
		if err != nil || dnskey.Tag(pair.DNSKEY) != 55648 {
			t.Fatalf("%s: key %d, %v", name, dnskey.Tag(pair.DNSKEY), err)
		}
		if again, err := ReadPEM([]byte(save(string(writePEM(pair)))), dnskey.FlagsKSK); !reflect.DeepEqual(again, pair) {
			t.Errorf("%s: PEM gave another key: %v", name, err)
		}

		private := []byte(save(examplePrivate))
		if again, err := ReadPrivate(private, dnskey.FlagsKSK); !IsPrivate(private) || !reflect.DeepEqual(again, pair) {
			t.Errorf("%s: the private half gave another key: %v", name, err)
		}
	}
}

func TestBadPrivateHalves(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(examplePrivate, "13 (", "14 (", 1):    "algorithm 14",
		strings.Replace(examplePrivate, "Algorithm", "Al", 1): "no valid Algorithm line",
		examplePrivate + examplePrivate:                       "2 private keys",
	} {
		if _, err := ReadPrivate([]byte(text), dnskey.FlagsKSK); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestBadFiles(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"example.net.", "example.org.", "not to zone example.net"},
		{"257 3 13", "257 3 14", "algorithm 14"},
		{"257 3 13", "385 3 13", "revoked"},
		{"257 3 13", "257 3 8", "no valid Modulus"},
		{"GU6S", "AU6S", "another key"},
		{"GU6S", "GU6SGU6S", "no valid PrivateKey"},
		{"PrivateKey", "Label", "hardware"},
		{exampleKey, examplePrivate, "no DNSKEY"},
		{exampleKey, exampleKey + examplePrivate, "exactly one"},
		{examplePrivate, "", "Private-key-format"},
	} {
		edit := func(s string) []byte { return []byte(strings.Replace(s, c.old, c.new, 1)) }
		_, err := ReadBIND(zone, edit(exampleKey), edit(examplePrivate))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), exampleSecret[4:20]) {
			t.Errorf("with %q: got %v, want %q", c.new, err, c.want)
		}
	}

	good := string(writePEM(must(ReadBIND(zone, []byte(exampleKey), []byte(examplePrivate)))))
	for text, want := range map[string]string{good[:90]: "found 0", good + good: "found 2", strings.ReplaceAll(good, "PRIVATE", "ENCRYPTED PRIVATE"): "encrypted"} {
		if _, err := ReadPEM([]byte(text), dnskey.FlagsKSK); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// A key goes from BIND through Meridian to Knot DNS, and back through Meridian, unchanged.
func TestRoundTripThroughBINDAndKnot(t *testing.T) {
	for _, algorithm := range algorithmNames {
		t.Run(algorithm, func(t *testing.T) {
			dir := t.TempDir()
			run := func(program string, args ...string) string {
				return strings.TrimSpace(peertest.Run(t, peertest.Command(t, "", dir, peertest.Program(t, program), args...)))
			}
			name := filepath.Join(dir, run("dnssec-keygen", "-q", "-f", "KSK", "-a", algorithm, "example.net"))
			pair := must(ReadBIND(zone, must(os.ReadFile(name+".key")), must(os.ReadFile(name+".private"))))
			if ds := run("dnssec-dsfromkey", "-2", name); !strings.HasSuffix(ds, fmt.Sprintf("%X", dnskey.DS(zone, pair.DNSKEY)[4:])) {
				t.Errorf("BIND computes another DS: %s", ds)
			}

			base, key, private, err := WriteBIND(zone, pair, time.Now().Add(-time.Hour))
			if err != nil || base != filepath.Base(name) {
				t.Fatalf("WriteBIND() gave the name %q, %v; want %q", base, err, filepath.Base(name))
			}
			for file, text := range map[string][]byte{base + ".key": key, base + ".private": private, "zone": []byte("$TTL 60\n@ SOA a. b. 1 1 1 1 1\n@ NS a.\n")} {
				if err := os.WriteFile(filepath.Join(dir, file), text, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			run("dnssec-signzone", "-S", "-z", "-o", "example.net", "zone") // verifies its own result
			run("keymgr", "-D", dir, "example.net", "import-bind", name+".private")
			if got := run("keymgr", "-D", dir, "example.net", "dnskey"); !strings.Contains(got, base64.StdEncoding.EncodeToString(pair.DNSKEY[4:])) {
				t.Errorf("Knot DNS has another key: %s", got)
			}
			stored := must(os.ReadFile(must(filepath.Glob(dir + "/keys/*.pem"))[0]))
			if back := must(ReadPEM(stored, dnskey.FlagsKSK)); !bytes.Equal(back.DNSKEY, pair.DNSKEY) {
				t.Error("the PEM file of Knot DNS gives another key")
			}
		})
	}
}

// writePEM formats a private key as Knot DNS stores it.
func writePEM(pair dnskey.Pair) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: pemType, Bytes: pair.PKCS8})
}

package migrate

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func encodeUTF16(order binary.AppendByteOrder, text string) (b []byte) {
	for _, u := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, u)
	}
	return b
}

// encodingVariants returns text in the encodings and line endings that editors, Windows and spreadsheets produce.
func encodingVariants(text string) map[string][]byte {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	return map[string][]byte{
		"UTF-8 with a mark":            []byte("\ufeff" + text),
		"UTF-16LE, as PowerShell":      encodeUTF16(binary.LittleEndian, "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n")),
		"UTF-16BE":                     encodeUTF16(binary.BigEndian, "\ufeff"+text),
		"CRLF":                         []byte(strings.ReplaceAll(text, "\n", "\r\n")),
		"blanks at the ends":           []byte(strings.Join(lines, "  \n") + "  \n"),
		"no line end at the end":       []byte(strings.Join(lines, "\n")),
		"empty lines before and after": []byte("\n\n" + text + "\n\n"),
	}
}

const encodingTestZone = "$ORIGIN shop.example.\n$TTL 1h\n@ SOA ns1.example.net. h 1 2 3 4 5\n@ NS ns1.example.net.\n@ NS ns2.example.net.\nwww A 192.0.2.1\nbücher TXT \"grüße; (1)\"\n"

const encodingTestDocument = `pools:
  - name: shop
    endpoints:
      - {name: a, address: 192.0.2.1, records: {TXT: ["v=DMARC1; p=none"]}}
services:
  - {name: bücher.shop.example, steer: {pool: shop}}
`

// TestEncodingsReadTheSame checks that each format parses identically in every encoding variant.
func TestEncodingsReadTheSame(t *testing.T) {
	result := func(r *Result, err error) (string, error) {
		if err != nil {
			return "", err
		}

		text, err := document.Encode(r.Config, document.YAML)
		var b bytes.Buffer
		b.Write(text)
		for _, z := range r.Zones {
			_ = zonefile.Write(&b, z) // to memory
		}
		return b.String(), err
	}

	gdnsdWith := func(file string) func([]byte) (string, error) {
		return func(text []byte) (string, error) {
			files := map[string]string{"config": string(readTestdata(t, "gdnsd/config")), "zones/shop.example": string(readTestdata(t, "gdnsd/zones/shop.example"))}
			files[file] = string(text)
			return result(Gdnsd(writeFiles(t, files)))
		}
	}

	for name, c := range map[string]struct {
		text string
		read func([]byte) (string, error)
	}{
		"zone": {encodingTestZone, func(text []byte) (string, error) {
			z, _, err := zonefile.Parse(bytes.NewReader(text), "", "f", zonefile.Limits{})
			if err != nil {
				return "", err
			}
			var b bytes.Buffer
			err = zonefile.Write(&b, z)
			return b.String(), err
		}},
		"document": {encodingTestDocument, func(text []byte) (string, error) {
			c, err := document.Decode(text, "f")
			if err != nil {
				return "", err
			}
			out, err := document.Encode(c, document.YAML)
			return string(out), err
		}},
		"octodns": {string(readTestdata(t, "octodns/shop.example.yaml")), func(text []byte) (string, error) {
			return result(Octodns(text, "f", dnszone.MustName("shop.example")))
		}},
		"pdns-lua": {string(readTestdata(t, "pdns/shop.example.zone")), func(text []byte) (string, error) {
			return result(PowerDNS(text, "f", dnszone.MustName("shop.example")))
		}},
		"route53": {string(readTestdata(t, "route53/records.json")), func(text []byte) (string, error) {
			return result(Route53(Route53Files{Records: text, RecordsName: "f"}))
		}},
		"cloudflare": {string(readTestdata(t, "cloudflare/balancers.json")), func(text []byte) (string, error) {
			return result(Cloudflare(File{"f", text}, File{"pools", readTestdata(t, "cloudflare/pools.json")}))
		}},
		"gdnsd's config": {string(readTestdata(t, "gdnsd/config")), gdnsdWith("config")},
		"gdnsd's zone":   {string(readTestdata(t, "gdnsd/zones/shop.example")), gdnsdWith("zones/shop.example")},
	} {
		want, err := c.read([]byte(c.text))
		if err != nil {
			t.Fatalf("%s: importing the plain text: %v", name, err)
		}
		for how, text := range encodingVariants(c.text) {
			if got, err := c.read(text); err != nil || got != want {
				t.Errorf("%s, %s: error %v, want the same result as for the plain text:\n%.600s", name, how, err, got)
			}
		}

		refused := map[string][]byte{
			"UTF-16 without a byte-order mark": encodeUTF16(binary.LittleEndian, c.text),
			"carriage return":                  []byte(strings.ReplaceAll(c.text, "\n", "\r")),
		}
		if name == "route53" || name == "cloudflare" {
			refused["f:2: the line is not UTF-8"] = []byte("\n[\"\xfc\"]\n" + c.text)
		}
		for cause, text := range refused {
			if _, err := c.read(text); err == nil || !strings.Contains(err.Error(), cause) {
				t.Errorf("%s: error %v, want %q", name, err, cause)
			}
		}
	}
}

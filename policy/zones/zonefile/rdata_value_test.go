package zonefile

import (
	"bytes"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A standalone value is taken whole: comments and splitting at spaces apply only to files.
func TestParseValue(t *testing.T) {
	long := strings.Repeat("k", 300)
	for _, c := range []struct{ typ, in, want string }{
		{"TXT", "v=DMARC1; p=reject", `"v=DMARC1; p=reject"`},
		{"TXT", "v=spf1 include:_spf.example.org  ~all", `"v=spf1 include:_spf.example.org  ~all"`},
		{"TXT", `"v=DMARC1; p=reject"`, `"v=DMARC1; p=reject"`},
		{"TXT", `"a" "b"`, `"a" "b"`},
		{"TXT", `"region=us" more`, `"region=us" "more"`},
		{"TXT", `v=DMARC1\; p=none`, `"v=DMARC1; p=none"`},
		{"TXT", `say "hi" (now)`, `"say \"hi\" (now)"`},
		{"TXT", `C:\temp \\ \065`, `"C:\\temp \\ A"`},
		{"TXT", "grüße", `"gr\195\188\195\159e"`},
		{"TXT", `ends in \`, `"ends in \\"`},
		{"TXT", " a\t", `" a\009"`},
		{"TXT", "a\r\n", `"a"`},
		{"TXT", `\# 2 0141`, `"A"`},
		{"TXT", "k=" + long, `"k=` + long[:253] + `" "` + long[:47] + `"`},
		{"TXT", `"` + long + `"`, `"` + long[:255] + `" "` + long[:45] + `"`},
		{"TXT", `"a" ; b`, `write \" for each quote inside`},
		{"TXT", `"say "hi" now"`, "the text"},
		{"TXT", `"a""b"`, `"a" "b"`},
		{"TXT", "a\nb", "the text contains a line break"},
		{"TXT", "  ", "the TXT record has no data"},
		{"TXT", `""`, `""`},
		{"TXT", `"a`, "this quote is not closed"},
		{"SPF", "v=spf1 -all", `"v=spf1 -all"`},
		{"CAA", "0 issue ca.example.net; validationmethods=dns-01", `0 issue "ca.example.net; validationmethods=dns-01"`},
		{"CAA", "0 issue ;", `0 issue ";"`},
		{"CAA", `0 issue "ca.example.net"`, `0 issue "ca.example.net"`},
		{"CAA", `0 issue "a" ; b`, "a semicolon outside the quotes"},
		{"URI", `10 1 https://example.org/a;b="c d"`, `10 1 "https://example.org/a;b=\"c d\""`},
		{"NAPTR", `100 10 u E2U+sip !^.*$!sip:a@example.org;transport=tls! .`, `100 10 "u" "E2U+sip" "!^.*$!sip:a@example.org;transport=tls!" .`},
		{"HINFO", `PC;1 "Linux 6"`, `"PC;1" "Linux 6"`},
		{"HTTPS", `1 . alpn=h2,h3 port=8443`, `1 . alpn="h2,h3" port="8443"`},
		{"HTTPS", `1 . alpn=h2 ; port=8443`, "bad HTTPS record"},
		{"MX", "10 mx.example.org. ; the first", "10 mx.example.org."},
		{"MX", "10 mx", "end it with a dot"},
	} {
		typ, err := ParseType(c.typ)
		if err != nil {
			t.Fatal(err)
		}

		data, err := ParseValue(typ, c.in)
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s %s: %v\nwant %s", c.typ, c.in, err, c.want)
			}
			continue
		}

		if got, err := FormatRData(typ, data); err != nil || got != c.want {
			t.Errorf("%s %s:\n got %s, %v\nwant %s", c.typ, c.in, got, err, c.want)
		}

		// The result of ValueText must give the same data in a master file.
		text, err := ValueText(typ, c.in)
		if again, wrong := ParseRData(typ, text, ""); err != nil || wrong != nil || !bytes.Equal(again, data) {
			t.Errorf("%s %s becomes %s: %v, %v", c.typ, c.in, text, err, wrong)
		}
	}

	if text, err := ValueText(dnszone.TypeMX, "10  mx.example.org."); text != "10  mx.example.org." || err != nil {
		t.Errorf("a value that reads the same in a file became %q, %v", text, err)
	}
}

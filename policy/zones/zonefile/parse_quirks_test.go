package zonefile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

const twoServers = "@ NS ns1.example.org.\n@ NS ns2.example.org.\n"

// Exports from other programs name their zone in different ways.
func TestZoneNameFromExports(t *testing.T) {
	for _, c := range []struct{ name, in, want string }{
		{"an absolute SOA and relative names, as of hosting panels", "$TTL 1h\nExample.COM. 1d IN SOA ns1.example.org. h.example.org. ( 1 2 3\n 4 5 )\nexample.com. NS ns1.example.org.\nexample.com. NS ns2.example.org.\nwww CNAME example.com.\n", ""},
		{"relative names alone, as of Windows", "$TTL 1h\n@ SOA dc1.example.com. h 1 2 3 4 5\n" + twoServers + "www A 192.0.2.1\n", "z:2:1: cannot tell the zone's name"},
		{"the SOA at the root, as of old exports", "$ORIGIN .\n@ 1h SOA a.example.com. h.example.com. 1 2 3 4 5\nexample.com. NS ns1.example.org.\nwww.example.com. A 192.0.2.1\n", "z:2: the preceding $ORIGIN puts the SOA record at the DNS root (.) instead of at the zone's apex; write example.com. as the SOA record's name"},
	} {
		z, _, err := Parse(strings.NewReader(c.in), "", "z", Limits{})
		switch {
		case c.want != "":
			if list := problemsOf(t, err); len(list) != 1 || !strings.HasPrefix(list[0], c.want) {
				t.Errorf("%s: problems = %q, want one that begins with %q", c.name, list, c.want)
			}
		case err != nil:
			t.Errorf("%s: Parse() = %v, want no error", c.name, err)
		case z.Name != example || z.Owner(dnszone.MustName("www.example.com")) == nil:
			t.Errorf("%s: Parse() gave the zone %v, want example.com with its www", c.name, z.Name)
		}
	}
}

// Misleading input is either read as intended or gets a warning.
func TestMisleadingInput(t *testing.T) {
	for _, c := range []struct{ name, in, want, warning string }{
		{"a mark of age", "w [AGE:3636591] 20 A 192.0.2.9\n  [age:1] A 192.0.2.8\n", "w.example.com 20 A 192.0.2.8|w.example.com 20 A 192.0.2.9", "z:8: TTL 3600 differs"},
		{"an @ at the end of a name", "_sip._tls.@ SRV 1 2 443 sip.example.org.\n", "_sip._tls.example.com 3600 SRV 1 2 443 sip.example.org.", "z:7:1: _sip._tls.@ is read as _sip._tls"},
		{"an @ that is meant", "a\\.@ TXT x\n", `a\.\@.example.com 3600 TXT "x"`, ""},
		{"a text without quotes", "@ TXT v=spf1 mx -all\n", `example.com 3600 TXT "v=spf1" "mx" "-all"`, "z:7:7: each word becomes a separate string (3 in all)"},
		{"a semicolon in a text without quotes", "_dmarc TXT v=DMARC1; p=none\n", `_dmarc.example.com 3600 TXT "v=DMARC1"`, "z:7:12: the text ends at the semicolon"},
		{"a comment after a text", "a TXT b ; c\n", `a.example.com 3600 TXT "b"`, ""},
		{"an owner without its dot", "www.example.com A 192.0.2.1\n", "www.example.com.example.com 3600 A 192.0.2.1", "z:7: www.example.com.example.com repeats the zone name; add a trailing dot if you mean www.example.com"},
		{"a target without its dot", "w CNAME www.example.com\n", "w.example.com 3600 CNAME www.example.com.example.com.", "z:7: w.example.com CNAME points to www.example.com.example.com, which repeats the zone name"},
		{"international names", "bücher CNAME BÜCHER.example.\n", "xn--bcher-kva.example.com 3600 CNAME xn--bcher-kva.example.", ""},
		{"spaces of a page", "w\u00a0A\u00a0192.0.2.9\nv TXT \"a\u00a0b\"\n", `v.example.com 3600 TXT "a\194\160b"|w.example.com 3600 A 192.0.2.9`, ""},
		{"signatures", "@ DNSKEY 257 3 13 AAAA\n", "example.com 3600 DNSKEY 257 3 13 AAAA", "z:7: example.com is signed (DNSSEC), but Meridian does not serve imported signatures"},
	} {
		z, warnings := parse(t, headText+c.in)
		if got := strings.Join(recordLines(t, z), "|"); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
		list := problemStrings(warnings)
		if len(list) > 1 || len(list) == 0 != (c.warning == "") || (len(list) == 1 && !strings.HasPrefix(list[0], c.warning)) {
			t.Errorf("%s: warnings %q, want %s", c.name, list, c.warning)
		}
	}
}

func TestParseWarnsOfLatin1(t *testing.T) {
	for record, want := range map[string]bool{"w TXT \"gr\xfc\xdfe\"": true, `w TXT "gr\252\223e"`: false, "w TXT \"grüße\" ; gr\xfc\xdfe": false} {
		_, warnings := parse(t, headText+record+"\n")
		if got := strings.Contains(fmt.Sprint(warnings), "not UTF-8"); got != want {
			t.Errorf("%q: warnings %v, want one of the encoding: %t", record, warnings, want)
		}
	}
}

package zonefile

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// contentCases maps records to whether BIND loads them.
var contentCases = map[string]bool{
	`HTTPS 1 . no-default-alpn`: false, `HTTPS 1 . alpn=h2 no-default-alpn`: true, `SVCB 1 . no-default-alpn`: false,
	`SVCB 1 . dohpath=/q{?dns}`: true, `SVCB 1 . dohpath=/q`: false, `SVCB 1 . dohpath=https://a/q{?dns}`: false,
	`ZONEMD 1 1 240 abcd`: false, `ZONEMD 1 1 240 0123456789abcdef01234567`: true, `X25 311061700956`: true, `X25 31a1`: false,
}

var substitutionCases = map[string]bool{
	``: true, `!^.*$!sip:a@b!`: true, `!^.*$!sip:a@b`: false, `!^.*$!a!i`: true, `!^.*$!a!g`: false, `!^.*$!a!b!`: false, `1a1b1`: false,
	`!^\+44(.*)$!\1!`: true, `!^+44(.*)$!\1!`: false, `!^(.*)$!\2!`: false, `!^(.*)$!\0!`: false, `!(a!b!`: false, `!a)!b!`: true,
	`![0-9]{2,4}(\d+)\!!\1!`: true, `![a!b!`: false, `![[:digit:](]+!b!`: true, `!a{4,2}!b!`: false, `!a{2!b!`: false, `!a{x!b!`: true,
	`!*a!b!`: false, `!a**!b!`: false, `!(a|)!b!`: false, `!(a|b)()!\2!`: true, `!!b!`: false, `!(a)\1!b!`: true, `!a\1!b!`: false,
	`/urn:cid:.+@([^\.]+\.)(.*)$/\2/i`: true,
}

func TestContentRulesAgreeWithBIND(t *testing.T) {
	cases := map[string]bool{}
	maps.Copy(cases, contentCases)
	for text, valid := range substitutionCases {
		cases[`NAPTR 1 1 "u" "E2U+sip" `+strconv.Quote(text)+` .`] = valid
	}

	const head = "$TTL 60\n@ SOA ns.test. h.test. 1 1 1 1 1\n@ NS ns.test.\n"
	zone, records := head, []string{}
	for record, valid := range cases {
		if _, _, err := Parse(strings.NewReader(head+"a "+record+"\n"), dnszone.MustName("example"), "z", Limits{}); (err == nil) != valid {
			t.Errorf("Parse(%s) = %v, want accepted: %t", record, err, valid)
		}

		name, text, _ := strings.Cut(record, " ")
		typ, _ := ParseType(name)
		data, err := ParseRData(typ, text, "")
		if err != nil { // stored records must stay readable
			t.Fatalf("ParseRData(%s): %v, want it to stay readable", record, err)
		}

		zone = zone + fmt.Sprintf("a %s \\# %d %x\n", name, len(data), data)
		records = append(records, record)
	}

	program, err := exec.LookPath("named-checkzone")
	if err != nil {
		t.Skip("named-checkzone is not installed")
	}

	file := filepath.Join(t.TempDir(), "z")
	if err := os.WriteFile(file, []byte(zone), 0o600); err != nil {
		t.Fatal(err)
	}

	out, _ := exec.Command(program, "-i", "none", "example", file).CombinedOutput() // it fails, and names each bad line
	for i, record := range records {
		if rejected := strings.Contains(string(out), fmt.Sprintf("%s:%d:", file, i+4)); rejected == cases[record] {
			t.Errorf("%s: BIND rejects it: %v", record, rejected)
		}
	}
}

func TestEndpointRecordsFollowTheContentRules(t *testing.T) {
	e := &policy.Endpoint{Records: map[string][]string{"HTTPS": {"1 . alpn=h2", "2 . no-default-alpn"}}}
	if sets, _ := Records(e); len(sets) != 1 || len(CheckEndpointRecords(e)) != 1 {
		t.Errorf("%v has the problems %v", sets, CheckEndpointRecords(e))
	}
}

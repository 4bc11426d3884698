package zonefile

import (
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
)

func FuzzGrant(f *testing.F) {
	for _, text := range []string{"www.example.org A,AAAA", "*.example.org", "name:*.example.org TXT", "acme:example.org", "name:*.", "*.", "subtree:. TYPE65280"} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		grant, err := ParseGrant(text)
		if err != nil {
			return
		}
		written := FormatGrants([]tsigkey.Grant{grant})[0]
		if again, err := ParseGrant(written); err != nil || !reflect.DeepEqual(again, grant) {
			t.Errorf("%q is read again as %+v, %v", written, again, err)
		}
	})
}

// FuzzKeyRecords checks that every key record accepted from another signer can be formatted.
func FuzzKeyRecords(f *testing.F) {
	const key = "257 3 13 GojIhhXUN/u4v54ZQqGSnyhWJwaubCvTmeexv7bR6edbkrSqQpF64cYbcB7wNcP+e+MAnLr+Wi9xMWyQLc8NAA=="
	f.Add("example.net. 3600 IN DNSKEY " + key + " ; KSK\n@ CDNSKEY ( " + key + " )\n")
	f.Add("example.net. CDS 55648 13 2 b4c8c1fe2e7477127b27115656ad6256f424625bf5c1e2770ce6d6e37df61d17\n")
	f.Add(key)

	f.Fuzz(func(t *testing.T, text string) {
		records, _ := KeyRecords(dnszone.MustName("example.net"), NormalizeKeys(text))
		for _, r := range records {
			if _, err := FormatRData(r.Type, r.Data); err != nil {
				t.Error(err)
			}
		}
	})
}

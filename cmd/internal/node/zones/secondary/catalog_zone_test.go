package secondary

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestReadCatalog(t *testing.T) {
	const head, version = "$TTL 0\n@ SOA invalid. invalid. 1 1 1 1 0\n@ NS invalid.\n", "version TXT 2\n"
	for records, want := range map[string]string{
		version + "m.zones PTR A.Example.\ncoo.m.zones PTR new.example.\ngroup.m.zones TXT g\nx.ext PTR b.example.": "map[a.example:{a.example m new.example}]",

		"m.zones PTR a.example.":  "not a version 2 catalog",
		"version TXT 1":           "not a version 2 catalog",
		version + "version TXT 3": "not a version 2 catalog",

		version + "m.zones PTR a.example.\nm.zones PTR b.example.": "more than one PTR",
		version + "m.zones PTR a.example.\nn.zones PTR a.example.": "twice",
	} {
		z, _, err := zonefile.Parse(strings.NewReader(head+records+"\n"), zoneName, "", zonefile.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(readCatalog(z)); !strings.Contains(got, want) {
			t.Errorf("%q gives %s, want %s", records, got, want)
		}
	}
}

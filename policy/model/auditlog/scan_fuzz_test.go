package auditlog

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Scanning agrees with decoding, whatever users have put in the reason, the names and the maps of an object.
func FuzzScan(f *testing.F) {
	f.Add(reason, "www.example.com", "team", "web")
	f.Add("", "a.example.com", "object", "endpoint/web/b")
	f.Add("", `a\032\"&b.example.com`, "before", `{"object":"`)

	f.Fuzz(func(t *testing.T, reason, owner, key, value string) {
		EarlierValues(Record{Entry: []byte(reason)}) // damage must cause no panic

		name, err := dnszone.ParseName(owner)
		if err != nil {
			return
		}

		zone, created := name.String(), "rrset/"+name.String()+"/2"
		before, _ := json.Marshal(map[string]any{"labels": map[string]string{key: value}})
		entry, _ := json.Marshal(Entry{Seq: 3, Reason: reason, Edits: []Edit{
			{Object: "service/" + zone, After: "1"},
			{Object: "pool/web", Before: before, After: "2"},
			{Object: created, Zone: zone, After: "3"},
			{Object: "endpoint/web/a", After: "4"},
		}})
		record := Record{Entry: entry}

		ids := []string{"service/" + zone, "pool/web", created, "endpoint/web/a"}
		if got := slices.Collect(ScanObjects(record)); !slices.Equal(got, ids) {
			t.Errorf("got the objects %q, want %q", got, ids)
		}
		if got := CountEdits(record, "endpoint/"); got != 1 {
			t.Errorf("got %d endpoints, want 1", got)
		}
		if !CreatesRRset(record, zone, created) {
			t.Errorf("the creation of %s was not found in %s", created, entry)
		}

		values := map[string]json.RawMessage{"pool/web": before, created: nil}
		if got := EarlierValues(record); !reflect.DeepEqual(got, values) {
			t.Errorf("got the earlier values %s, want %s", got, values)
		}

		want, _ := record.Decode()
		want.Edits = nil
		if got := WithoutEdits(record); !reflect.DeepEqual(got, want) {
			t.Errorf("got the entry %+v, want %+v", got, want)
		}
	})
}

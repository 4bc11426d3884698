package auditlog

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

// reason imitates the JSON that the package searches for.
const reason = `,"edits":[{"object":"endpoint/x/y","before":1}]`

func recordOf(t *testing.T, edits ...Edit) Record {
	t.Helper()
	entry, err := json.Marshal(Entry{Seq: 3, Revision: 7, Reason: reason, Edits: edits})
	if err != nil {
		t.Fatal(err)
	}
	return Record{Seq: 3, Entry: entry}
}

func TestScanMatchesEncoding(t *testing.T) {
	const zone, created, changed = "example.com", "rrset/a.example.com/2", "rrset/b.example.com/2"
	added := Edit{Object: "endpoint/web/a", After: "1"}
	record := recordOf(t, added,
		Edit{Object: created, Zone: zone, After: "2"},
		Edit{Object: changed, Zone: zone, Before: json.RawMessage(`{"ttl":5}`), After: "3"})

	for name, c := range map[string]struct{ got, want any }{
		"entry":          {WithoutEdits(record), Entry{Seq: 3, Revision: 7, Reason: reason}},
		"objects":        {slices.Collect(ScanObjects(record)), []string{added.Object, created, changed}},
		"all edits":      {CountEdits(record, ""), 3},
		"endpoints":      {CountEdits(record, "endpoint/"), 1},
		"replaces":       {Replaces(record), true},
		"only adds":      {Replaces(recordOf(t, added)), false},
		"new RRset":      {CreatesRRset(record, zone, created), true},
		"changed RRset":  {CreatesRRset(record, zone, changed), false},
		"earlier values": {EarlierValues(record), map[string]json.RawMessage{created: nil, changed: []byte(`{"ttl":5}`)}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}

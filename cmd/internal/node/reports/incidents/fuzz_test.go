package incidents

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"slices"
	"testing"
)

// checkSegment checks that a segment is unchanged after being encoded and decoded, and that its incidents can be
// rendered.
func checkSegment(t *testing.T, seg *segment) {
	stored := &segment{Name: seg.Name, Node: seg.Node, Version: seg.Version, Periods: seg.Periods, Head: seg.Head}
	stored.seal()
	again, err := decodeSegment(stored.data)
	if err != nil {
		t.Fatalf("the stored segment cannot be read: %v", err)
	}

	got, _ := json.Marshal(again)
	want, _ := json.Marshal(seg)
	if !bytes.Equal(got, want) {
		t.Errorf("got %s after storing, want %s", got, want)
	}

	for _, v := range told(merge([]*segment{again}, nil)) {
		if !v.Ended.IsZero() && v.Ended.Before(v.Began) {
			t.Errorf("%s ends at %v, before it begins at %v", v.Id, v.Ended, v.Began)
		}
	}
}

// FuzzSegment takes a segment's JSON as its input, because no mutation of the compressed form would pass the checksum.
func FuzzSegment(f *testing.F) {
	f.Add([]byte(`{"name":"a","node":"ns1","version":3,"head":{"watches":[{"from":1000000000,"to":90000000000}],
 "until":90000000000,"changed":2},"periods":[
{"kind":"failure","from":9000000000,"to":50000000000,"code":"down","why":"timeout","first":5000000000,
 "since":9000000000,"whole":true,"targets":["endpoint/a/x"],"services":["www.example.com"]},
{"kind":"effect","from":9000000000,"to":50000000000,"state":"fallback","moves":"sa\teu\tBR\nus\teu",
 "services":["www.example.com"],"changes":[{"number":4,"text":"alice changed pool a"}]},
{"kind":"cached","from":9000000000,"to":19000000000,"onset":true,"reason":"verdict","index":7,"decided":9000000000,
 "ttl":10,"targets":["endpoint/a/x"],"services":["www.example.com"]}]}`))
	f.Add([]byte(`{"name":"b","periods":[{"kind":"effect","from":1,"to":2,"behind":true,"state":"down",
 "incident":"i1","lasted":1,"services":["s"]},
{"kind":"served","from":1,"to":9,"targets":["pool/a","region/eu"]}]}`))
	f.Add([]byte(`{"name":"c","periods":[null]}`))

	w, _ := gzip.NewWriterLevel(nil, gzip.NoCompression)
	f.Fuzz(func(t *testing.T, text []byte) {
		var data bytes.Buffer
		w.Reset(&data)
		_, _ = w.Write(text) // writing to a buffer cannot fail
		_ = w.Close()

		seg, err := decodeSegment(data.Bytes())
		if err != nil {
			return
		}
		checkSegment(t, seg)

		for _, one := range seg.Periods {
			once := encodeMoves(one.Moves.decode())
			if twice := encodeMoves(once.decode()); twice != once {
				t.Errorf("got the moves %q, want %q", twice, once)
			}
		}
	})
}

// FuzzLegacyRecord checks that any record of release 0.5.0 converts to a valid segment.
func FuzzLegacyRecord(f *testing.F) {
	f.Add([]byte(`{"id":"i1","began":"2026-12-01T03:00:00Z","until":"2026-12-01T03:02:00Z",
 "changes":["alice changed pool a"],
"causes":[{"code":"down","why":"timeout","targets":["pool/a"],"began":"2026-12-01T03:00:00Z"}],"effects":[
{"state":"fallback","moves":[{"from":"sa","to":"eu","countries":["BR"]}],"services":["www.example.com"],
 "began":"2026-12-01T03:00:00Z","until":"2026-12-01T03:02:00Z","lasted":89000000000},
{"state":"down","services":["www.example.com"],"began":"2026-12-01T03:00:10Z","until":"2026-12-01T03:00:41Z",
 "lasted":31000000000}]}`))
	f.Add([]byte(`{"id":"i2","open":true,"alone":true,"causes":[{}],"effects":[{}]}`))

	f.Fuzz(func(t *testing.T, text []byte) {
		var old record
		if json.Unmarshal(text, &old) != nil {
			return
		}

		seg := old.segment("ns1")
		if slices.ContainsFunc(seg.Periods, func(one *period) bool { return one.Incident != old.ID }) {
			t.Errorf("a period lacks the ID %q", old.ID)
		}
		checkSegment(t, seg)
	})
}

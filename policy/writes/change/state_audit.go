package change

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// The audit log is most of an old cluster's state, and its entries are JSON already. Package json would scan each of them
// once to write the record around it, and twice to read it. These functions handle the usual record without that.

// isPlainRecord reports whether a record has no note, and a hash that needs no escaping.
func isPlainRecord(r auditlog.Record) bool {
	return r.Note == "" && len(r.Entry) > 0 && strings.Trim(r.Hash, "0123456789abcdef") == ""
}

// appendRecordStart appends the JSON of a plain record up to its entry, after which only a closing brace follows.
func appendRecordStart(b []byte, r auditlog.Record) []byte {
	return fmt.Appendf(b, `{"seq":%d,"hash":"%s","entry":`, r.Seq, r.Hash)
}

// parsePlainRecord decodes the JSON of a plain record, and retains value. ok is false for any other record. It does not
// look into the entry.
func parsePlainRecord(value []byte) (r auditlog.Record, ok bool) {
	seq, rest, _ := bytes.Cut(bytes.TrimPrefix(value, []byte(`{"seq":`)), []byte(`,"hash":"`))
	hash, _, _ := bytes.Cut(rest, []byte(`"`))
	r.Seq, _ = strconv.ParseUint(string(seq), 10, 64)
	r.Hash = string(hash)

	rest, started := bytes.CutPrefix(value, appendRecordStart(nil, r))
	r.Entry, ok = bytes.CutSuffix(rest, []byte("}"))
	return r, started && ok && isPlainRecord(r) && bytes.HasSuffix(r.Entry, []byte("}")) // a note ends with a quote
}

// isCanonical reports whether an entry is valid JSON that encoding leaves as it is. Its bytes are hashed.
func isCanonical(entry json.RawMessage) bool {
	written, err := json.Marshal(entry)
	return err == nil && bytes.Equal(written, entry)
}

package cli

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/web/api"
)

// bookkeeping lists the fields of controls, drafts and runs that only the cluster needs, or that an audit entry's own
// line has. The web UI hides the same.
var bookkeeping = []string{
	"id", "actor", "author", "at", "createdAt", "closedAt", "loweredAt", "moved", "why", "binding", "source", "base", "version",
	"body", "unpruned", "ttls",
}

// plainEdits returns the edits of an audit entry without bookkeeping, and with readable times.
func plainEdits(edits []api.Edit) (list []api.Edit) {
	for _, e := range edits {
		kind, _, _ := strings.Cut(e.Object, "/")
		path := strings.Split(e.Field, ".")
		switch {
		case kind != "control" && kind != "draft" && kind != "drill":
		case slices.ContainsFunc(path, func(name string) bool { return slices.Contains(bookkeeping, name) }):
			continue
		default:
			e.Old, e.New = plainJSON(path[len(path)-1], e.Old), plainJSON(path[len(path)-1], e.New)
		}
		list = append(list, e)
	}
	return list
}

// plainJSON is like plainValue for an encoded value. Other text stays as it is.
func plainJSON(field, text string) string {
	var value any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return text
	}

	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(plainValue(field, value)) // it has just been decoded
	return strings.TrimSpace(b.String())
}

// plainValue removes the bookkeeping from the value of a field, and formats its times.
func plainValue(field string, value any) any {
	switch v := value.(type) {
	case json.Number:
		if nanos, err := v.Int64(); err == nil && strings.HasSuffix(field, "At") {
			return time.Unix(0, nanos).UTC().Format(time.RFC3339)
		}
	case []any:
		for i := range v {
			v[i] = plainValue(field, v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = plainValue(name, v[name])
			if slices.Contains(bookkeeping, name) {
				delete(v, name)
			}
		}
	}
	return value
}

// Package auditedits prepares the edits of an audit entry for the API: it groups those of endpoints by pool, and
// summarizes them in one line.
package auditedits

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// Limits that keep the summary of a change to one line.
const (
	maxSummaryObjects = 2
	maxSummaryFields  = 2
	maxSummaryValue   = 40 // bytes
)

// Summarize says in one line what an audit entry changed in the configuration and the zones. It returns "" if it
// changed neither.
func Summarize(e auditlog.Entry, after map[string]json.RawMessage) string {
	wholeZones := map[string]bool{} // those that were created or deleted
	for _, edit := range e.Edits {
		if zone, ok := strings.CutPrefix(edit.Object, "zone/"); ok {
			wholeZones[zone] = true
		}
	}

	edits := slices.DeleteFunc(slices.Clone(e.Edits), func(edit auditlog.Edit) bool { return !change.Undoable(edit) || wholeZones[edit.Zone] })
	if others := slices.DeleteFunc(slices.Clone(edits), editsSOA); len(others) > 0 { // the serial follows from the others
		edits = others
	}

	var parts []string
	for _, edit := range edits[:min(len(edits), maxSummaryObjects)] {
		parts = append(parts, summarizeEdit(edit, after[edit.ID()]))
	}
	return strings.Join(message.ShortenedOf(parts, len(edits)), "; ")
}

func editsSOA(edit auditlog.Edit) bool {
	_, typ, ok := change.ParseRRsetID(edit.Object)
	return ok && typ == dnszone.TypeSOA
}

// summarizeEdit describes the change of one object. after is its new value, or nil if that is not known.
func summarizeEdit(edit auditlog.Edit, after json.RawMessage) string {
	object := strings.Replace(edit.Object, "/", " ", 1)
	name, typ, isRRset := change.ParseRRsetID(edit.Object)
	if isRRset {
		object = fmt.Sprintf("the %s records of %s", zonefile.TypeString(typ), name)
	}

	switch {
	case edit.Before == nil:
		return "added " + object
	case edit.After == "":
		return "deleted " + object
	case isRRset || after == nil:
		return "changed " + object
	}

	var parts []string
	fields := document.DiffObject(edit.Object, edit.Before, after)
	for _, f := range fields[:min(len(fields), maxSummaryFields)] {
		parts = append(parts, summarizeField(f))
	}
	if more := len(fields) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("%d more", more))
	}

	if len(parts) == 0 {
		return "changed " + object
	}
	return "changed " + object + ": " + strings.Join(parts, ", ")
}

// summarizeField describes the change of one field, with its values if they are short.
func summarizeField(f document.Edit) string {
	short := func(value string) bool { return len(value) <= maxSummaryValue && !strings.HasPrefix(value, "{") }
	plain := func(value string) string { return strings.Trim(value, `"`) }
	switch {
	case f.Op == document.Remove:
		return f.Field + " removed"
	case f.Op == document.Add && short(f.New):
		return f.Field + " set to " + plain(f.New)
	case f.Op == document.Add:
		return f.Field + " added"
	case short(f.Old) && short(f.New):
		return fmt.Sprintf("%s from %s to %s", f.Field, plain(f.Old), plain(f.New))
	}
	return f.Field
}

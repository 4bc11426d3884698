package cli

import (
	"encoding/json"
	"slices"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// ownerIn returns the owner of an object or endpoint that is given as JSON, or "" if it has none.
func ownerIn(object json.RawMessage) string {
	var v struct{ Owner string }
	if json.Unmarshal(object, &v) != nil {
		return ""
	}
	return v.Owner
}

// ownersOf returns the owner of each item.
func ownersOf(items []json.RawMessage) []string {
	owners := make([]string, len(items))
	for i, item := range items {
		owners[i] = ownerIn(item)
	}
	return owners
}

// addOwnerColumn appends each row's owner to it, if any row has one, and returns the table's heading.
func addOwnerColumn(heading []string, rows [][]string, owners []string) []string {
	if len(owners) != len(rows) || !slices.ContainsFunc(owners, func(owner string) bool { return owner != "" }) {
		return heading
	}
	for i := range rows {
		rows[i] = append(rows[i], cmdutil.OrDash(owners[i]))
	}
	return append(slices.Clip(heading), "MANAGED BY")
}

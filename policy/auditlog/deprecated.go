package auditlog

import "github.com/meridian-gtm/meridian/policy/cowtree"

// This file keeps released names that the programs do not use.

// Deprecated: Use [AppendAndKeep], with a nil kept.
func Append(records *cowtree.Tree[Record], last *Head, revision uint64, e Entry) *Head {
	return AppendAndKeep(records, nil, last, revision, e)
}

package auditlog

import "github.com/meridian-gtm/meridian/policy/cowtree"

// This file keeps released names that the programs do not use.

// Deprecated: Use [Keeper.Append].
func Append(records *cowtree.Tree[Record], last *Head, revision uint64, e Entry) *Head {
	return AppendAndKeep(records, nil, last, revision, e)
}

// AppendAndKeep is like [Append], but moves evicted records to kept.
//
// Deprecated: Use [Keeper.Append].
func AppendAndKeep(records, kept *cowtree.Tree[Record], last *Head, revision uint64, e Entry) *Head {
	return Keeper{Kept: kept}.Append(records, last, revision, e)
}

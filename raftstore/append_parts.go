package raftstore

import "github.com/hashicorp/raft"

// maxAppendBytes limits the entries of one request, which a slow link must carry within the RPC timeout. Raft itself
// limits only their number.
const maxAppendBytes = 4 << 20

// fittingEntries returns how many of the first entries fit in one request. The first always does.
func fittingEntries(entries []*raft.Log) int {
	size := 0
	for i, e := range entries {
		size += len(e.Data)
		if i > 0 && size > maxAppendBytes {
			return i
		}
	}
	return len(entries)
}

// appendInParts sends the entries of req in as many requests as they need, and stops at the first that does not succeed.
// resp is the last response.
func appendInParts(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, send func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error) error {
	part := *req
	rest := req.Entries
	for {
		n := fittingEntries(rest)
		part.Entries = rest[:n]
		rest = rest[n:]

		*resp = raft.AppendEntriesResponse{}
		if err := send(&part, resp); err != nil || !resp.Success || len(rest) == 0 {
			return err
		}

		last := part.Entries[n-1]
		part.PrevLogEntry, part.PrevLogTerm = last.Index, last.Term
	}
}

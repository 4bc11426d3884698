package change

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// stage sends a body in chunks of n bytes, and returns the change that commits it.
func stage(cl *testCluster, id string, b Body, n int) CommitStaged {
	cl.t.Helper()
	data, err := EncodeBody(b)
	if err != nil {
		cl.t.Fatalf("EncodeBody(%T): %v", b, err)
	}

	seq := 0
	for c := range chunks(data, n) {
		cl.accept(StageChunk{id, seq, c})
		seq++
	}

	sum := sha256.Sum256(data)
	return CommitStaged{id, sum[:], seq}
}

func TestStagedWrite(t *testing.T) {
	cl := startCluster(t)
	var records []string
	for i := range 200 {
		records = append(records, fmt.Sprintf("h%d.example.com A", i))
	}

	z := zone(t, "example.com", records...)
	commit := stage(cl, "s", PutZone{z}, 100)
	hash := cl.s.Zones.Sum()
	cl.s = roundTrip(t, cl.s) // a snapshot in the middle does not lose it
	mustEqual(t, "the sum of the zones before the commit", cl.s.Zones.Sum(), hash)
	rev := cl.s.Revision
	o := cl.acceptChange(Change{Request: "r", Actor: "alice", Body: commit})
	got, _ := cl.s.Zones.Get(name("example.com").Key())
	if got.Owners.Sum() != z.Owners.Sum() || got.Rev != rev+1 || o.Revision != rev+1 {
		t.Fatal("another zone arrived")
	}

	mustEqual(t, "what is staged after the commit", cl.s.Staged.Len(), 0)

	// A retry of the whole write gets the stored outcome, and frees its chunks.
	commit = stage(cl, "s2", PutZone{z}, 100)
	if o := cl.apply(Change{Request: "r", Body: commit}); !o.Replayed {
		t.Fatal("done twice")
	}
	mustEqual(t, "what is staged after the retry", cl.s.Staged.Len(), 0)
}

func TestStagedWriteUsesCommitEnvelope(t *testing.T) {
	cl := startCluster(t)
	z := zone(t, "example.com", "other.example.com A")
	o := cl.rejectChange(apierr.Stale, "zone example.com is now at revision", Change{IfMatch: new(uint64(99)), Body: stage(cl, "s", PutZone{z}, 64)})
	mustEqual(t, "what is staged after a refusal", cl.s.Staged.Len(), 0)
	if o.Revision != 0 {
		t.Fatal("a refusal made a revision")
	}

	// The staged change uses the commit's reason and actor.
	cl.rejectChange(apierr.Invalid, "a drain needs a reason", Change{Body: stage(cl, "s", drain("region/us"), 64)})
	made := cl.acceptChange(Change{Actor: "alice", Reason: "why", Body: stage(cl, "s", drain("region/us"), 64)}).Made
	if c, _ := cl.s.Controls.Get(made); c.Actor != "alice" || c.Reason != "why" {
		t.Fatalf("staged control = %+v, want the commit's actor and reason, alice and why", c)
	}
}

func TestStagingRefuses(t *testing.T) {
	cl := startCluster(t)
	chunk := func(seq int, data string) StageChunk { return StageChunk{"s", seq, []byte(data)} }
	cl.reject(apierr.Conflict, `chunk 1 of the staged write "s" (a large change that is replicated in chunks) arrived out of order, after 0 chunks; start the write again`, chunk(1, "b"))
	cl.accept(chunk(0, "a"))
	cl.accept(chunk(1, "b"))
	cl.reject(apierr.Conflict, "chunk 1 of", chunk(1, "b")) // no chunk counts twice
	cl.reject(apierr.Conflict, "chunk 3 of", chunk(3, "d"))
	sum := sha256.Sum256([]byte("ab"))
	cl.reject(apierr.Conflict, "is not whole: 2 of 3 chunks are there", CommitStaged{"s", sum[:], 3})
	mustEqual(t, "what is staged after a refused commit", cl.s.Staged.Len(), 0)
	cl.reject(apierr.Conflict, "is not whole: 0 of 0", CommitStaged{"gone", sum[:], 0})
	cl.accept(chunk(0, "a"))
	cl.accept(chunk(0, "x")) // restarts the write
	cl.reject(apierr.Conflict, "does not have the checksum", CommitStaged{"s", sum[:], 1})

	// A staged write cannot hold a commit.
	inner := stage(cl, "inner", drain("region/us"), 64)
	cl.rejectChange(apierr.Invalid, "cannot contain the command that commits another staged write", Change{Reason: "x", Body: stage(cl, "outer", inner, 64)})

	// A staged body that this version cannot decode stops the node, as it would unstaged.
	cl.accept(chunk(0, "nonsense"))
	sum = sha256.Sum256([]byte("nonsense"))
	if next, _, err := Apply(cl.s, cl.index+1, Change{Body: CommitStaged{"s", sum[:], 1}}); apierr.KindOf(err) != apierr.Unsupported || next != cl.s {
		t.Fatalf("committing an undecodable body: %v, want an Unsupported error and the state unchanged", err)
	}

	// A commit given as a value frees its space like one from the log.
	next, o, err := Apply(cl.s, cl.index+1, Change{Body: CommitStaged{"s", nil, 1}})
	if err != nil || o.Refused == nil || next.Staged.Has("s") {
		t.Fatalf("committing without a checksum = %+v, %v; want a refusal that frees the staged write", o, err)
	}
}

func TestStagingBound(t *testing.T) {
	cl := startCluster(t)
	// The sizes are fake: the limit counts them, and nothing reads the chunks.
	put := func(id string, size int, clock int64) {
		cl.s = cl.s.Clone()
		cl.s.Staged.Set(id, policy.StagedWrite{ID: id, Chunks: [][]byte{{1}}, Size: size, Clock: clock})
	}
	put("a", MaxStaged-10, 1000)
	put("b", 5, 1000)
	cl.reject(apierr.Invalid, "are over the limit of 536870912", StageChunk{"c", 0, make([]byte, 6)})
	cl.accept(StageChunk{"c", 0, make([]byte, 5)})
	cl.reject(apierr.Invalid, "over the limit", StageChunk{"c", 1, make([]byte, 1)})
	cl.reject(apierr.Invalid, "over the limit", StageChunk{"a", 1, make([]byte, 1)})
	cl.accept(StageChunk{"a", 0, make([]byte, 100)}) // restarts the write, and frees its old chunks
	s, _ := cl.s.Staged.Get("a")
	mustEqual(t, "the size of the restarted write", s.Size, 100)

	// Each chunk drops one stale write, and the others count in full.
	cl = startCluster(t)
	hour := int64(time.Hour)
	put("a", 10, 0)
	put("b", 10, 0)
	put("z", MaxStaged-12, 2*hour)
	cl.rejectChange(apierr.Invalid, "over the limit", Change{Clock: 2 * hour, Body: StageChunk{"c", 0, []byte("123")}})
	cl.acceptChange(Change{Clock: 2 * hour, Body: StageChunk{"c", 0, []byte("12")}})
	mustList(t, "what is staged", keys(cl.s.Staged), "b", "c", "z")
	cl.acceptChange(Change{Clock: 2 * hour, Body: StageChunk{"c", 1, []byte("12")}})
	mustList(t, "what is staged", keys(cl.s.Staged), "c", "z")
	cl.acceptChange(Change{Clock: 5 * hour, Body: StageChunk{"c", 2, []byte("1")}}) // its own staleness does not matter
	mustList(t, "what is staged", keys(cl.s.Staged), "c")
}

func TestStageChunkBytes(t *testing.T) {
	for _, c := range []StageChunk{{"", 0, nil}, {"id", 1 << 20, bytes.Repeat([]byte{0}, 300)}, {string(bytes.Repeat([]byte{'x'}, 200)), 0, []byte("y")}} {
		b, err := c.MarshalBinary()
		var back StageChunk
		if err != nil || back.UnmarshalBinary(b) != nil || back.ID != c.ID || back.Seq != c.Seq || !bytes.Equal(back.Data, c.Data) {
			t.Errorf("%v came back as %v: %v", c, back, err)
		}

		if len(b) > 10 {
			b[len(b)-1] ^= 1
			if back.Data[len(back.Data)-1] != c.Data[len(c.Data)-1] {
				t.Error("a chunk shares memory with the log's buffer")
			}
		}
	}
}

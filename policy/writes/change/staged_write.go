package change

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// Limits on staged writes. One that is not committed is dropped after an hour.
const (
	MaxStaged     = 512 << 20 // bytes, for one staged write and for all together
	stagedTimeout = int64(time.Hour)
)

// StageChunk stores one piece of a write that is too large for one log entry. Chunks must arrive in order.
type StageChunk struct {
	ID   string
	Seq  int // counts from 0, which restarts the write
	Data []byte
}

// MarshalBinary encodes the sequence number, the ID and the data.
func (b StageChunk) MarshalBinary() ([]byte, error) {
	out := binary.AppendUvarint(nil, uint64(b.Seq))
	out = binary.AppendUvarint(out, uint64(len(b.ID)))
	out = append(out, b.ID...)
	return append(out, b.Data...), nil
}

// UnmarshalBinary decodes the output of MarshalBinary.
func (b *StageChunk) UnmarshalBinary(in []byte) error {
	seq, n := binary.Uvarint(in)
	if n <= 0 || seq > 1<<30 {
		return fmt.Errorf("no sequence number")
	}

	size, m := binary.Uvarint(in[n:])
	if m <= 0 || size > uint64(len(in)-n-m) {
		return fmt.Errorf("no id")
	}

	rest := in[n+m:]
	*b = StageChunk{ID: string(rest[:size]), Seq: int(seq), Data: bytes.Clone(rest[size:])}
	return nil
}

func (b StageChunk) apply(tx *txn) error {
	if !utf8.ValidString(b.ID) { // no node makes such an ID, and the state could not be read back with it
		return apierr.Errorf(apierr.Invalid, "the ID %q of a staged write (a large change that is replicated in chunks) is not UTF-8 text", b.ID)
	}

	total, stale := 0, ""
	for id, s := range tx.Staged.All {
		switch {
		case id == b.ID && b.Seq == 0: // restarts the write
		case id != b.ID && stale == "" && tx.Clock-s.Clock > stagedTimeout:
			stale = id // one per chunk
		default:
			total += s.Size
		}
	}

	if stale != "" {
		tx.Staged.Delete(stale)
	}
	if total+len(b.Data) > MaxStaged {
		return apierr.Errorf(apierr.Invalid, "too much data is being replicated at once: unfinished large changes (%d bytes) and the next part of this change (%d bytes) together are over the limit of %d; try again when the other changes have finished", total, len(b.Data), MaxStaged)
	}

	s, ok := tx.Staged.Get(b.ID)
	if b.Seq == 0 {
		s, ok = policy.StagedWrite{ID: b.ID}, true
	}
	if !ok || b.Seq != len(s.Chunks) {
		return apierr.Errorf(apierr.Conflict, "chunk %d of the staged write %q (a large change that is replicated in chunks) arrived out of order, after %d chunks; start the write again", b.Seq, b.ID, len(s.Chunks))
	}

	tx.Staged.Set(b.ID, s.Append(b.Data, tx.Clock))
	return nil
}

// CommitStaged atomically applies the body that was staged with StageChunk, using the commit's own envelope.
type CommitStaged struct {
	ID     string `json:"id"`
	SHA256 []byte `json:"sha256"` // of the staged bytes, which come from EncodeBody
	Chunks int    `json:"chunks"`
}

func (b CommitStaged) apply(tx *txn) error {
	body, err := b.staged(tx.State)
	if err != nil {
		return err
	}

	tx.Staged.Delete(b.ID)
	*tx.effectiveBody = body
	return tx.applyScoped(body)
}

// staged verifies and decodes the body that the commit refers to.
func (b CommitStaged) staged(state *policy.State) (Body, error) {
	s, ok := state.Staged.Get(b.ID)
	if !ok || len(s.Chunks) != b.Chunks {
		return nil, apierr.Errorf(apierr.Conflict, "the staged write %q (a large change that is replicated in chunks) is not whole: %d of %d chunks are there; start the write again", b.ID, len(s.Chunks), b.Chunks)
	}

	data := bytes.Join(s.Chunks, nil)
	if sum := sha256.Sum256(data); !bytes.Equal(sum[:], b.SHA256) {
		return nil, apierr.Errorf(apierr.Conflict, "the staged write %q (a large change that is replicated in chunks) does not have the checksum it was sent with; start the write again", b.ID)
	}

	c, err := Decode(data)
	if err != nil {
		return nil, err
	}
	if _, nested := c.Body.(CommitStaged); nested {
		return nil, apierr.Errorf(apierr.Invalid, "a staged write (a large change that is replicated in chunks) cannot contain the command that commits another staged write")
	}
	return c.Body, nil
}

package change

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// MaxParts is how many changes one Batch may hold.
const MaxParts = 10_000

// Batch applies several changes atomically, with one log entry, one revision and one outcome. Each part sees the
// effects of the parts before it, but its IfMatch refers to the state before the batch. Safety rules are checked on the
// combined result.
//
// If a part is rejected, the batch fails with that part's error, with "/changes/N" prefixed to each pointer.
// Outcome.Made lists the IDs that the parts created, separated by spaces.
type Batch struct {
	Parts []Part
}

// Part is one of the changes of a Batch.
type Part struct {
	IfMatch *uint64 // the revision of the object that this part was based on
	Reason  string  // if empty, the batch's reason applies
	Body    Body
}

// level returns the highest feature level that a part needs.
func (b Batch) level() (level int) {
	for _, part := range b.Parts {
		level = max(level, requiredLevel(part.Body))
	}
	return level
}

func (b Batch) apply(tx *txn) error {
	switch n := len(b.Parts); {
	case n == 0:
		return apierr.Errorf(apierr.Invalid, "there are no changes")
	case n > MaxParts:
		return apierr.Errorf(apierr.Invalid, "there are %d changes; the limit is %d per request", n, MaxParts)
	}

	isUndo := tx.change.Undoes != 0
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil && (!isUndo || !onlyServersSince(tx.base, *tx.change.IfMatch)) {
		return err
	}

	tx.inBatch = true // safety is checked on the combined result
	before, drained := tx.Clone(), len(b.Parts)-1

	// Record options evaluate the steering that earlier parts have left, so even a sketch must validate those.
	sketchParts := tx.sketching && !slices.ContainsFunc(b.Parts, func(p Part) bool { return recordOptionsOf(p.Body) != RecordOptions{} })

	var made []string
	for i, p := range b.Parts {
		if isUndo {
			p = rebaseUndo(tx.base, p)
		}

		c := *tx.change
		c.IfMatch, c.Body = p.IfMatch, p.Body
		if p.Reason != "" {
			c.Reason = p.Reason
		}

		part := *tx
		part.change, part.outcome = &c, &policy.Outcome{}
		part.sketching = sketchParts
		if !kindOf(p.Body).has(batchable) {
			return partError(i, len(b.Parts), p.Body, apierr.Errorf(apierr.Invalid, "this change cannot be part of a batch; send it in a request of its own"))
		}
		if err := part.applyScoped(p.Body); err != nil {
			return partError(i, len(b.Parts), p.Body, err)
		}
		if isControl(p.Body) {
			drained = i
		}

		tx.outcome.AddWarningsFrom(part.outcome)
		if part.outcome.Made != "" {
			made = append(made, part.outcome.Made)
		}
	}

	if isUndo {
		tx.auditByEndpoint(tx.Pools.Touched(before.Pools)...)
	}

	tx.inBatch = false
	tx.followControls(before)
	if err := tx.checkSafety(before); err != nil {
		return partError(drained, len(b.Parts), b.Parts[drained].Body, err)
	}

	tx.outcome.Made = strings.Join(made, " ")
	tx.outcome.Revision = tx.Revision
	return nil
}

// isControl reports whether a part of a batch creates or lifts a control.
func isControl(b Body) bool {
	kind := KindOf(b)
	return kind == "control.put" || kind == "control.delete"
}

// partError attributes err to part i of a batch of n parts.
func partError(i, n int, b Body, err error) error {
	var e *apierr.Error
	if !errors.As(err, &e) {
		e = apierr.Errorf(apierr.Invalid, "%v", err)
	}
	if e.Kind == apierr.Unsupported {
		return e
	}

	out := apierr.Errorf(e.Kind, "change %d of %d (%s) was refused, so nothing was changed: %s", i+1, n, KindOf(b), e.Summary())
	out.Code, out.Cause = e.Code, e.Message
	out.Sentence = e.Sentence
	at := fmt.Sprintf("/changes/%d", i)
	for _, p := range e.Problems {
		p.Pointer = at + p.Pointer
		out.Problems = append(out.Problems, p)
	}

	if len(e.Problems) == 0 {
		out.Problems = []apierr.Problem{apierr.Problem{Pointer: at, Code: e.Code}.WithText(e.Summary())}
	}
	return out
}

// MarshalBinary encodes the number of parts, then each part as a length-prefixed encoded change.
func (b Batch) MarshalBinary() ([]byte, error) {
	out := binary.AppendUvarint(nil, uint64(len(b.Parts)))
	for i, p := range b.Parts {
		part, err := Encode(Change{IfMatch: p.IfMatch, Reason: p.Reason, Body: p.Body})
		if err != nil {
			return nil, fmt.Errorf("change %d: %w", i+1, err)
		}
		out = binary.AppendUvarint(out, uint64(len(part)))
		out = append(out, part...)
	}
	return out, nil
}

// UnmarshalBinary decodes the output of MarshalBinary.
func (b *Batch) UnmarshalBinary(in []byte) error {
	count, used := binary.Uvarint(in)
	if used <= 0 || count > uint64(len(in)) {
		return fmt.Errorf("no number of parts")
	}

	in = in[used:]
	for range count {
		n, used := binary.Uvarint(in)
		if used <= 0 || n > uint64(len(in)-used) {
			return fmt.Errorf("a part that is cut off")
		}

		c, err := decodeKinds(in[used:used+int(n)], batchable) // in particular, batches cannot nest
		if err != nil {
			return err
		}

		b.Parts = append(b.Parts, Part{c.IfMatch, c.Reason, c.Body})
		in = in[used+int(n):]
	}

	if len(in) > 0 {
		return fmt.Errorf("something after the last part")
	}
	return nil
}

package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// Sketch returns a state with the objects and records that a change would leave, from which to estimate their size. It
// skips validation and safety rules, so its cost follows the change and not the state, and the result may be invalid.
// Only a batch with [RecordOptions] is validated. For a new draft or canary, it sketches the draft's change.
//
// Sketch returns s itself for a change that it finds would be refused, and for the kinds that cannot add much: deletions,
// controls, verdicts, tokens, users and keys, and the leader's bookkeeping.
func Sketch(s *policy.State, c Change) *policy.State {
	if !MayGrow(c.Body) {
		return s
	}

	tx := new(ValidationCache).newTrial(s, c)
	tx.sketching = true
	if tx.sketch(c.Body) != nil {
		return s
	}
	return tx.State
}

// MayGrow reports whether a body is of a kind that can add objects or records without a small limit of its own, or is a
// batch with such a part.
func MayGrow(b Body) bool {
	if batch, ok := b.(Batch); ok {
		return slices.ContainsFunc(batch.Parts, func(p Part) bool { return MayGrow(p.Body) })
	}
	return kindOf(b).has(grows)
}

// IsUrgent reports whether a body adds only what cannot wait for an operator to make room: a registration, a certificate
// challenge, a secret, or a step of a transfer.
func IsUrgent(b Body) bool { return kindOf(b).urgent(b) }

// always is the trait urgent of a kind whose bodies all are.
func always[B Body](B) bool { return true }

// urgent reports whether the update adds nothing but challenges.
func (b UpdateZone) urgent() bool {
	return !slices.ContainsFunc(b.Updates, func(r UpdateRecord) bool { return r.Class == classIN && !isChallenge(r.Name, r.Type, r.Data) })
}

// urgent reports whether the edit adds nothing but challenges.
func (b EditZone) urgent() bool {
	return !slices.ContainsFunc(b.Updates, func(u Update) bool {
		return (u.Op == Add || u.Op == Replace) && !isChallenge(u.Name, u.Type, u.Data...)
	})
}

// urgent reports whether every part that may grow is urgent.
func (b Batch) urgent() bool {
	return !slices.ContainsFunc(b.Parts, func(p Part) bool { return MayGrow(p.Body) && !IsUrgent(p.Body) })
}

// challengeLength is the length of the RDATA that answers a DNS challenge: a SHA-256 digest in base64 (RFC 8555 section
// 8.4).
const challengeLength = 1 + 43

// isChallenge reports whether records answer an ACME challenge. A CNAME can move a challenge to any name.
func isChallenge(name dnszone.Name, typ uint16, data ...[]byte) bool {
	const label = "\x0f_acme-challenge"
	isOther := func(d []byte) bool { return len(d) != challengeLength }
	return typ == dnszone.TypeTXT && (strings.HasPrefix(string(name), label) || !slices.ContainsFunc(data, isOther))
}

// sketch implements Sketch for a body, or for one that it contains.
func (tx *txn) sketch(b Body) (err error) {
	var inner Body
	switch v := b.(type) {
	case CommitStaged:
		inner, err = v.staged(tx.State)
	case PutDraft:
		tx.change.IfMatch = nil // it refers to the draft
		tx.change.Undoes = undoneBy(v.Body)
		inner, err = decodeDraft(v.Body)
	case StartCanary:
		inner, err = tx.takeDraft(v.ID)
	case PublishDraft:
		inner, err = tx.takeDraft(v.ID)
	case Batch:
		v.Parts = slices.DeleteFunc(slices.Clone(v.Parts), func(p Part) bool { return isControl(p.Body) })
		return v.apply(tx)
	default:
		return tx.run(b)
	}

	if err != nil || !MayGrow(inner) {
		return err
	}
	return tx.sketch(inner)
}

// takeDraft removes an open draft from a sketch, and returns its change.
func (tx *txn) takeDraft(id string) (Body, error) {
	v, err := tx.openDraft(id)
	if err != nil {
		return nil, err
	}

	tx.Drafts.Delete(id)
	tx.change.IfMatch = nil
	tx.change.Undoes = undoneBy(v.Body)
	return draftChange(tx.base, v)
}

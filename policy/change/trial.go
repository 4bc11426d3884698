package change

import (
	"cmp"

	"github.com/meridian-gtm/meridian/policy"
)

// Drafted returns the state that publishing an open draft would produce.
func Drafted(s *policy.State, v policy.Draft) (*policy.State, error) {
	body, err := decodeDraft(v.Body)
	if err != nil {
		return nil, err
	}
	c := Change{Actor: v.Author, Clock: s.Clock, Body: body, Reason: v.Title}
	d := &making{State: stamp(s, s.Index, s.Clock), base: s, change: &c, outcome: &policy.Outcome{}, staged: &body, spent: map[string]bool{}}
	err = d.judged(body)
	return d.State, err
}

// Trial caches the state that a canary's draft produces. The result stays valid until an operator changes something:
// verdicts, measurements and signals, which change constantly, affect neither whether a draft applies nor the objects
// that it creates. Applying a large draft takes seconds, and a verdict must not wait for that.
type Trial struct {
	of    trialOf
	after *policy.State
	err   error
	ds    []policy.Name // the result of changedDS
	stale *error        // the result of checkDraftConflicts; nil until it is needed
}

// trialKey identifies everything that a Trial depends on.
type trialOf struct {
	draft                           string
	version, epoch, revision, since uint64
	zones                           uint64 // transfers change them without a revision
	feature                         int
}

// refresh applies the draft again if the cached result is out of date.
func (t *Trial) make(s *policy.State, v policy.Draft) {
	of := trialOf{draft: v.ID, version: v.Version, epoch: s.Epoch, revision: s.Revision, zones: s.Zones.Sum(), feature: s.Feature}
	if s.AuditHead != nil {
		of.since = s.AuditHead.Since // limits how far back a rollback can go
	}
	if t.of == of {
		return
	}
	*t = Trial{of: of}
	if t.after, t.err = Drafted(s, v); t.err == nil {
		t.ds = changedDS(s, t.after)
	}
}

// checkPublishable returns why the draft no longer applies, or nil if it does.
func (t *Trial) fits(s *policy.State, v policy.Draft) error {
	t.make(s, v)
	if t.err == nil && t.stale == nil {
		err := (&making{State: s, base: s}).untouched(v, t.after)
		t.stale = &err
	}
	if t.err != nil {
		return t.err
	}
	return cmp.Or(*t.stale, checkCanaryDS(s, t.ds))
}

// Canaried returns the state that a node serves: s with the node's canary draft applied, if it has one. If the draft no
// longer applies, it returns s and the error.
func (t *Trial) Canaried(s *policy.State, node string, now int64) (*policy.State, error) {
	v, ok := tried(s, node)
	if !ok || now >= v.Canary.EndsAt+int64(CanaryGrace) {
		*t = Trial{}
		return s, nil
	}
	if t.make(s, v); t.err != nil {
		return s, t.err
	}
	if err := checkCanaryDS(s, t.ds); err != nil {
		return s, err
	}
	return t.onto(s), nil
}

// overlay returns s with the configuration, zones and controls of the cached result. Everything else stays current.
func (t *Trial) onto(s *policy.State) *policy.State {
	d := &making{State: s.Clone(), base: s}
	d.NextID, d.Revision, d.ConfigRevision = t.after.NextID, t.after.Revision, t.after.ConfigRevision
	d.IDs, d.Zones, d.Controls = t.after.IDs, t.after.Zones, t.after.Controls
	if t.after.SecondaryZones.Sum() != s.SecondaryZones.Sum() {
		d.Fetched = t.after.Fetched
	}
	for _, k := range policy.ObjectKinds {
		k.Take(d.State, t.after)
	}
	if t.after.ConfigRevision != s.ConfigRevision {
		d.dropOrphanVerdicts()
		d.dropOrphanMeasured(s)
		d.dropOrphanNotified()
	}
	return d.State
}

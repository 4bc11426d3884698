package rollover

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// The steps. Their names are stored in the state.
const (
	stepSign             zonesign.Step = "sign"
	stepShare            zonesign.Step = "share-keys"
	stepPublish          zonesign.Step = "publish-keys"
	stepAddSignatures    zonesign.Step = "add-signatures"
	stepSwitchSignatures zonesign.Step = "switch-signatures"
	stepAddDS            zonesign.Step = "add-ds"
	stepSwitchDS         zonesign.Step = "switch-ds"
	stepReplaceKSK       zonesign.Step = "replace-ksk"
	stepUnpublish        zonesign.Step = "unpublish-keys"
	stepRemove           zonesign.Step = "remove-keys"
	stepRemoveDS         zonesign.Step = "remove-ds"
	stepHandOver         zonesign.Step = "hand-over"
)

// stepSpec defines a step's effect on the keys, and the conditions that it waits for.
type stepSpec struct {
	change          func(*zonesign.Key)          // applied to each key when the step begins
	waitsForZoneTTL bool                         // wait for the zone's largest TTL, not just that of its keys
	parentReady     func(*zonesign.Signing) bool // whether the parent has done its part; nil if it has none
	description     string                       // describes, for the status, what servers must answer with
}

// steps defines each step of signing a zone and rolling its keys.
var steps = map[zonesign.Step]stepSpec{
	stepSign: {waitsForZoneTTL: true, description: "signatures", change: func(k *zonesign.Key) {
		k.Published = true
		k.SignsKeys = isAnchor(*k)
		k.SignsZone = k.Role != zonesign.KeyKSK
	}},
	stepShare: {waitsForZoneTTL: true, description: "Meridian's keys"},
	stepPublish: {description: "the new keys", change: func(k *zonesign.Key) {
		k.Published, k.SignsKeys = true, isAnchor(*k)
	}},
	stepAddSignatures: {waitsForZoneTTL: true, description: "signatures of the new algorithm", change: func(k *zonesign.Key) {
		k.SignsKeys, k.SignsZone = isAnchor(*k), k.Role != zonesign.KeyKSK
	}},
	stepSwitchSignatures: {waitsForZoneTTL: true, description: "the new key's signatures", change: func(k *zonesign.Key) {
		k.SignsZone = !k.Retiring && k.Role != zonesign.KeyKSK
	}},
	stepAddDS: {parentReady: dsAdded, description: "the current keys", change: func(k *zonesign.Key) {
		k.Offered = k.Offered || isCurrentAnchor(*k)
		// unbound checks a DNSKEY answer with the keys it has cached. Only the ZSK is in both the old and the new set.
		k.SignsKeys = k.SignsKeys || k.SignsZone
	}},
	stepSwitchDS: {parentReady: dsSwitched, description: "the new CDS records", change: func(k *zonesign.Key) {
		k.Offered, k.SignsKeys = isCurrentAnchor(*k), k.SignsKeys && isAnchor(*k)
	}},
	stepReplaceKSK: {description: "the new KSK", change: func(k *zonesign.Key) {
		stays := !k.Retiring || !isAnchor(*k) // an interrupted rollover removes its ZSK later
		k.Published, k.SignsKeys = stays, stays
	}},
	stepUnpublish: {description: "the new keys alone", change: func(k *zonesign.Key) {
		k.Published = !k.Retiring
	}},
	stepRemove:   {description: "the new keys alone"},
	stepRemoveDS: {parentReady: dsGone, description: "the request to remove the DS records"},
	stepHandOver: {waitsForZoneTTL: true, description: "no CDS records"},
}

// LogPosition is the position of a change in the log and in time.
type LogPosition struct {
	Index uint64
	Clock int64
	Level int // the feature level in force there
}

// Findings holds the leader's observations of a zone.
type Findings struct {
	Changed    uint64               `json:"changed,omitempty"`    // Signing.Changed at the time of the check
	Served     bool                 `json:"served,omitempty"`     // every server answers with that change
	Behind     []string             `json:"behind,omitempty"`     // otherwise, those that do not
	LargestTTL uint32               `json:"largestTTL,omitempty"` // in the zone, if Served or with Delegation
	Parent     *zonesign.ParentView `json:"parent,omitempty"`     // nil unless the parent was just asked
	// Delegation holds the Servers, Problem and TTL of a check of the delegated servers. It is nil without one.
	Delegation *zonesign.DelegationView `json:"delegation,omitempty"`
}

// Step returns the current step, or "" for a zone at rest.
func Step(s *zonesign.Signing) zonesign.Step {
	if s.Leaving == "" && len(s.Steps) > 0 {
		return s.Steps[0]
	}
	return s.Leaving
}

// Advance records findings, and moves to the next step if that is safe. It returns nil when signing has ended.
// lingering is the zone's entry in State.Lingering.
func Advance(was *zonesign.Signing, f Findings, lingering int64, now LogPosition) *zonesign.Signing {
	if f.Changed != was.Changed {
		return was
	}

	s := clone(was)
	if f.Delegation != nil {
		s.Delegation = mergeDelegation(s, *f.Delegation, f.LargestTTL, now.Clock)
	}

	asked := f.Parent != nil
	if asked {
		s.Parent = mergeParentView(s, *f.Parent, now.Clock)
		s.Trusted = s.Trusted || anyParentHas(s, isAnchor)
		dropForeign(s, now)
	}

	expireOverride(s)
	reviseWithheld(s, now)
	if Step(s) == "" {
		return s
	}

	if Propagating(s) && s.Changed == f.Changed {
		s.Wait.Behind = f.Behind
		if f.Served {
			s.KeysLinger, s.FormerKeyTTL = KeysExpire(s, now.Clock), 0
			s.Wait.Until = now.Clock + cacheTime(s, f.LargestTTL, lingering, now.Clock)
		}
	}

	s.Wait.Over = s.Wait.Until != 0 && now.Clock >= s.Wait.Until
	switch {
	case !stepFinished(s, asked, now.Clock) || stepHeld(s):
	case s.Leaving != "":
		return nil
	default:
		nextStep(s, now)
	}
	return s
}

// nextStep ends the current step, and begins the one that follows.
func nextStep(s *zonesign.Signing, now LogPosition) {
	if Step(s) == stepSign {
		offerFirstDS(s)
	}
	s.Steps = s.Steps[1:]
	beginStep(s, now)
}

// Propagating reports whether the current step is still waiting for all servers to answer with its records.
func Propagating(s *zonesign.Signing) bool { return Step(s) != "" && s.Wait.Until == 0 }

// stepFinished reports whether no resolver can depend on the records from before the current step. asked is set if the
// parent was just checked.
func stepFinished(s *zonesign.Signing, asked bool, clock int64) bool {
	switch name := Step(s); {
	case name == stepHandOver: // it ends when the zone is deleted
		return false
	case name == stepRemoveDS && ((s.Standby && !anyParentHas(s, isAnchor)) || !mayHaveDS(s)):
		return asked
	case name == stepSign && s.Imported && allParentsHave(s, isCurrentAnchor): // it was secure all along
		return !Propagating(s)
	case steps[name].parentReady != nil:
		return s.Wait.Over && asked && steps[name].parentReady(s) && clock >= parentCacheExpiry(s)
	}

	return s.Wait.Over
}

// beginStep starts the first of s.Steps, if there is one.
func beginStep(s *zonesign.Signing, now LogPosition) {
	switch Step(s) {
	case stepRemove:
		s.Keys = slices.DeleteFunc(s.Keys, isRetiring)
	case stepSign:
		s.Standby = false
	}

	if change := steps[Step(s)].change; change != nil {
		for i := range s.Keys {
			change(&s.Keys[i])
		}
	}
	restartWait(s, now)
}

// restartWait makes the current step wait from the beginning.
func restartWait(s *zonesign.Signing, now LogPosition) {
	s.Wait = zonesign.Wait{Began: now.Clock}
	markChanged(s, now)
}

// markChanged records that the served records have changed, and recomputes the CDS and CDNSKEY records.
func markChanged(s *zonesign.Signing, now LogPosition) {
	s.Changed = now.Index
	s.CDS, s.CDNSKEY = cdsRecords(s)
}

// offerFirstDS marks the keys whose DS records are offered to the parent first. Of several imported keys, those that
// the parent already has are enough.
func offerFirstDS(s *zonesign.Signing) {
	chosen := anyParentHas(s, isAnchor)
	for i, k := range s.Keys {
		same := func(other zonesign.Key) bool { return bytes.Equal(other.DNSKEY, k.DNSKEY) }
		s.Keys[i].Offered = isAnchor(k) && (!chosen || anyParentHas(s, same))
	}
}

// cacheTime returns how long the answers from before the current step may stay cached once no server gives them.
func cacheTime(s *zonesign.Signing, largestTTL uint32, lingering, clock int64) int64 {
	wait := KeysExpire(s, clock) - clock
	if steps[Step(s)].waitsForZoneTTL {
		wait = max(wait, ttlNanos(largestTTL), lingering-s.Wait.Began)
	}
	if Step(s) == stepHandOver { // resolvers keep asking these servers for as long as they cache the delegation
		wait += delegationExpiry(s.Delegation, clock) - clock
	}
	return withMargin(s, wait)
}

// KeysExpire returns when the DNSKEY sets that were served up to clock have expired from caches.
func KeysExpire(s *zonesign.Signing, clock int64) int64 {
	return max(s.KeysLinger, clock+ttlNanos(max(s.KeyTTL, s.FormerKeyTTL)))
}

// minMargin covers resolvers that cache everything for a few seconds, whatever its TTL.
const minMargin = 5 * time.Second

// withMargin adds the policy's safety margin to a wait. The default is 10%, and at least minMargin.
func withMargin(s *zonesign.Signing, wait int64) int64 {
	return wait + cmp.Or(int64(s.Policy.Margin), max(wait/10, int64(minMargin)))
}

// ttlNanos converts a TTL to nanoseconds.
func ttlNanos(ttl uint32) int64 { return int64(ttl) * int64(time.Second) }

// clone returns a copy of s with its own Keys and Foreign slices. Everything else is shared.
func clone(s *zonesign.Signing) *zonesign.Signing {
	c := *s
	c.Keys, c.Foreign = slices.Clone(s.Keys), slices.Clone(s.Foreign)
	return &c
}

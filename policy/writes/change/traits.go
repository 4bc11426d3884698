package change

import (
	"cmp"
	"reflect"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// traits describes the kind of change whose bodies have the type B. Without any, a kind is audited, is forbidden to callers
// with scopes, and can be in no batch or draft.
type traits[B Body] struct {
	// level is the feature level below which every body is refused. Only the oldest kinds have none.
	level int
	// levelOf takes the place of level if that depends on the body.
	levelOf func(B) int
	// subject returns the ID of the one object that a body is about, for the audit log, or "" if there is no single one.
	subject func(B) string
	// scopes returns the IDs of the objects that a caller with scopes must be allowed to change. It is also called if the
	// change has failed. If it is nil, no such caller may make the change.
	scopes func(b B, before, after *policy.State) []string
	// urgent implements [IsUrgent]. If it is nil, no body is urgent.
	urgent func(B) bool
	flags  flags
}

// flags holds the traits that a kind either has or lacks.
type flags uint

const (
	// grows marks a kind that can add objects or records without a small limit of its own, so that the leader must check
	// the nodes' memory.
	grows flags = 1 << iota
	// batchable marks a kind that a batch can hold: an operator's change that carries no credential.
	batchable
	// draftable marks a kind that a draft can hold.
	draftable
	// unaudited marks a kind that the audit log omits: frequent updates from the cluster and from programs, sessions, and
	// the chunks of a staged write, which is audited on commit.
	unaudited
	// alwaysAudited marks a kind that gets an audit entry even if it edits nothing that the log covers.
	alwaysAudited
	// scopedByDiff marks a kind whose scopes follow only from comparing the states, so that a failed change has none.
	scopedByDiff
	// movesClients marks a kind that may create or advance a control, so that the proposer makes a [LoadCheck].
	movesClients
	// removesNames exempts a kind from maxRemoved: it names the one object that it deletes, goes back to what was served,
	// or follows a primary.
	removesNames
	// skipsKeyReview exempts a change to DNSSEC keys from the review rules for rollovers. No draft can hold it, so it would
	// be forbidden for good.
	skipsKeyReview
	// legacyLevel marks a kind whose level Apply does not check first, because released versions check it later or leave it
	// to the proposer, and their results are in the states of running clusters. No new kind has it.
	legacyLevel
)

// has reports whether f includes all the flags in want.
func (f flags) has(want flags) bool { return f&want == want }

// kind is a declared kind of change. It has the [traits] for any Body, with the defaults filled in.
type kind struct {
	name    string
	version int
	flags
	level   func(Body) int
	subject func(Body) string
	scopes  func(b Body, before, after *policy.State) []string
	urgent  func(Body) bool
	typ     reflect.Type
}

// The declared kinds.
var (
	kindsByName = map[string]*kind{}
	kindsByType = map[reflect.Type]*kind{}
)

// undeclared is the kind of a body that [checkDeclared] rejects.
var undeclared = newKind("unknown", 0, 0, 0)

// newKind returns a kind that has the default for each function.
func newKind(name string, version, level int, f flags) *kind {
	return &kind{
		name:    name,
		version: version,
		flags:   f,
		level:   func(Body) int { return level },
		subject: func(Body) string { return "" },
		scopes:  func(Body, *policy.State, *policy.State) []string { return []string{name} }, // no scope allows that
		urgent:  func(Body) bool { return false },
	}
}

// declare adds the kind whose bodies have the type B. It panics if the name or the type is taken.
func declare[B Body](name string, version int, t traits[B]) {
	k := newKind(name, version, t.level, t.flags)
	k.typ = reflect.TypeFor[B]()
	if t.levelOf != nil {
		k.level = func(b Body) int { return t.levelOf(b.(B)) }
	}
	if t.subject != nil {
		k.subject = func(b Body) string { return t.subject(b.(B)) }
	}
	if t.scopes != nil {
		k.scopes = func(b Body, before, after *policy.State) []string { return t.scopes(b.(B), before, after) }
	}
	if t.urgent != nil {
		k.urgent = func(b Body) bool { return t.urgent(b.(B)) }
	}

	if kindsByName[name] != nil || kindsByType[k.typ] != nil {
		panic("change: the name or the type of " + name + " is declared twice")
	}
	kindsByName[name] = k
	kindsByType[k.typ] = k
}

// kindOf returns the kind of a body, or undeclared.
func kindOf(b Body) *kind { return cmp.Or(kindsByType[reflect.TypeOf(b)], undeclared) }

// KindOf returns the name of a body's kind, such as "zone.put".
func KindOf(b Body) string { return kindOf(b).name }

// checkDeclared returns an error unless b, and each part of it, is a value of a declared kind. A pointer would match no
// type assertion, and so escape the checks that look into a body.
func checkDeclared(b Body) error {
	if kindOf(b) == undeclared {
		return apierr.Errorf(apierr.Unsupported, "%T is not a kind of change, which is a bug: a body must be a value of a declared type, and not a pointer", b)
	}

	batch, _ := b.(Batch)
	for _, part := range batch.Parts {
		if err := checkDeclared(part.Body); err != nil {
			return err
		}
	}
	return nil
}

package change

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// PutObject creates or replaces one object of the configuration document. IfMatch refers to that object's revision,
// which is 0 if it does not exist. The pointers in a rejection are relative to the object.
type PutObject struct {
	Config policy.Config `json:"config"` // must hold exactly one object
	// Force lets a pool lose more endpoints than DeleteLimit allows.
	Force bool `json:"force,omitempty"`
	Exact bool `json:"exact,omitempty"` // as in PutConfig
	RecordOptions
}

// DeleteObject deletes one object from the configuration document. It is rejected if other objects refer to it (I-04).
type DeleteObject struct {
	Object string `json:"object"`          // "pool/web-eu"
	Force  bool   `json:"force,omitempty"` // as in PutObject; also lets a pool go with the endpoints of other owners
	Exact  bool   `json:"exact,omitempty"` // as in PutConfig
	RecordOptions
}

// soleObject returns the kind and name of the only object in c, or an error if c does not hold exactly one.
func soleObject(c *policy.Config) (kind policy.ObjectKind, name string, err error) {
	n := 0
	for _, k := range policy.ObjectKinds {
		for found := range k.In(c) {
			kind, name = k, found
			n++
		}
	}

	if n != 1 {
		return kind, "", apierr.Errorf(apierr.Invalid, "expected one object, but found %d; this request must contain exactly one configuration object, such as a pool or a service", n)
	}
	return kind, name, nil
}

// level returns [feature.Review] unless the object needs [feature.Failover] or later, to agree with the logs of
// running clusters.
func (b PutObject) level() int {
	if level := max(b.Config.Feature(), b.minLevel()); level >= feature.Failover {
		return level
	}
	return feature.Review
}

// subject returns the ID of the object, if there is exactly one.
func (b PutObject) subject() string {
	kind, name, err := soleObject(&b.Config)
	if err != nil {
		return ""
	}
	return kind.ID + "/" + name
}

func (b PutObject) apply(tx *txn) error {
	kind, name, err := soleObject(&b.Config)
	if err != nil {
		return err
	}

	_, rev, _ := kind.Get(tx.base, name)
	if err := tx.checkIfMatch(kind.Name+" "+strconv.Quote(name), rev); err != nil {
		return err
	}
	if err := tx.useRecordOptions(b); err != nil {
		return err
	}

	before := tx.Clone()
	changed, err := tx.putObjects(kind, PutConfig{Config: b.Config, Merge: true, Force: b.Force, Exact: b.Exact}, false)
	if err != nil {
		return err
	}
	if err := tx.finishConfig(before, b.Config.Services, changed, b.Force); err != nil {
		return tx.relativizeProblems(kind, name, err)
	}
	switch {
	case changed > 0:
	case tx.Zones.Sum() == before.Zones.Sum():
		tx.outcome.Revision = rev
	default: // only records were replaced, and the caller takes that revision for the object's
		object, _, _ := kind.Get(tx.State, name)
		kind.Set(tx.State, name, object, tx.Revision)
	}

	tx.preventPruning(kind, name)
	return tx.checkEmptied(before, b.Force || b.Exact)
}

// relativizeProblems rewrites a rejection's pointers, which are relative to the whole configuration, to be relative to
// one object. A problem in another object gets that object's name in its text instead.
func (tx *txn) relativizeProblems(kind policy.ObjectKind, name string, err error) error {
	var refusal *apierr.Error
	if !errors.As(err, &refusal) {
		return err
	}

	c := tx.Config()
	own := fmt.Sprintf("/%s/%d", kind.List, slices.Index(kind.Names(c), name))
	moved := *refusal
	moved.Problems = slices.Clone(refusal.Problems)
	for i := range moved.Problems {
		p := &moved.Problems[i]
		switch rest, ok := strings.CutPrefix(p.Pointer, own); {
		case ok && (rest == "" || rest[0] == '/'):
			p.Pointer = rest
		case p.Pointer != "":
			*p = p.WithText(message.Sprintf("%s: %s", objectAt(c, p.Pointer), p.Text()))
			p.Pointer = ""
		}
	}

	return &moved
}

// level returns the feature level that the change needs.
func (b DeleteObject) level() int { return max(feature.Review, b.minLevel()) }

// subject returns the ID of the object.
func (b DeleteObject) subject() string {
	id, name, _ := strings.Cut(b.Object, "/")
	if kind, ok := policy.FindObjectKind(id); ok {
		id = kind.ID // "safety-rule", as in the entry's edits
	}
	return id + "/" + name
}

func (b DeleteObject) apply(tx *txn) error {
	id, name, _ := strings.Cut(b.Object, "/")
	kind, ok := policy.FindObjectKind(id)
	if !ok || name == "" {
		return apierr.Errorf(apierr.Invalid, "%q is not a configuration object; use KIND/NAME, such as pool/web-eu", b.Object)
	}

	_, rev, _ := kind.Get(tx.base, name)
	if err := tx.checkIfMatch(kind.Name+" "+strconv.Quote(name), rev); err != nil {
		return err
	}
	if _, _, ok := kind.Get(tx.State, name); !ok {
		return apierr.Errorf(apierr.NotFound, "there is no %s %q", kind.Name, name)
	}
	if err := tx.useRecordOptions(b); err != nil {
		return err
	}

	before := tx.Clone()
	kind.Delete(tx.State, name)
	tx.IDs.Delete(b.Object)
	if err := tx.finishConfig(before, nil, 1, b.Force); err != nil {
		return tx.inUseError(b.Object, err)
	}
	if kind.Name == "pool" && !b.Exact {
		return tx.checkForeignEndpoints(&before.Pools.Ref(name).Spec, b.Force)
	}
	return nil
}

// inUseError turns the validation error after deleting an object into a list of the objects that refer to it. The
// configuration was valid before, so every problem is such a reference.
func (tx *txn) inUseError(object string, err error) error {
	var refusal *apierr.Error
	if !errors.As(err, &refusal) || refusal.Kind != apierr.Invalid || len(refusal.Problems) == 0 {
		return err
	}

	c := tx.Config()
	problems, incomplete := refusal.Problems, apierr.Problems(refusal.Problems).Incomplete()
	if incomplete {
		problems = problems[:len(problems)-1]
	}

	var by []string
	for _, p := range problems {
		if user := objectAt(c, p.Pointer); !slices.Contains(by, user) {
			by = append(by, user)
		}
	}

	const maxUsers = 10
	listed := by[:min(len(by), maxUsers)]
	text := message.List(by, maxUsers)
	if incomplete {
		text = strings.Join(listed, ", ") + " and possibly others"
	}

	inUse := apierr.Errorf(apierr.Conflict, "%s is in use by %s; remove those references first", object, text)
	inUse.Sentence = &message.Sentence{Code: message.InUse, Args: listed, Text: inUse.Message}
	return inUse
}

// objectAt returns the ID of the object that a JSON pointer into c lies in, such as "pool/web-eu" for
// "/pools/3/region". If there is none, it returns the pointer.
func objectAt(c *policy.Config, pointer string) string {
	parts := strings.SplitN(pointer, "/", 4)
	for _, k := range policy.ObjectKinds {
		if len(parts) < 3 || parts[1] != k.List {
			continue
		}
		names := k.Names(c)
		if i, err := strconv.Atoi(parts[2]); err == nil && i >= 0 && i < len(names) {
			return k.Name + "/" + names[i]
		}
	}

	return pointer
}

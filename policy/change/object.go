package change

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/message"
)

// PutObject creates one object of the configuration document, or replaces it. What it is based on (IfMatch) is the
// revision of that object; one that is not there is at revision 0. The pointers of a refusal are into the object.
type PutObject struct {
	Config policy.Config `json:"config"` // with exactly one object in it
	// Force lets a pool lose more endpoints than GuardedDeletes allows.
	Force bool `json:"force,omitempty"`
}

// DeleteObject takes one object out of the configuration document. One that others refer to stays (I-04).
type DeleteObject struct {
	Object string `json:"object"`          // "pool/web-eu"
	Force  bool   `json:"force,omitempty"` // likewise
}

// only is the one object of a document.
func only(c *policy.Config) (kind policy.ObjectKind, name string, err error) {
	n := 0
	for _, k := range policy.ObjectKinds {
		for found := range k.In(c) {
			kind, name = k, found
			n++
		}
	}
	if n != 1 {
		return kind, "", policy.Errorf(policy.Invalid, "expected one object, but found %d", n)
	}
	return kind, name, nil
}

// level is FeatureReview for all keys older than FeatureFailover, as it is in the logs of running clusters.
func (b PutObject) level() int {
	if level := b.Config.Feature(); level >= policy.FeatureFailover {
		return level
	}
	return policy.FeatureReview
}

func (b PutObject) apply(d *making) error {
	kind, name, err := only(&b.Config)
	if err != nil {
		return err
	}
	_, rev, _ := kind.Get(d.base, name)
	if err := d.match(kind.Name+" "+strconv.Quote(name), rev); err != nil {
		return err
	}
	before := d.Clone()
	changed, err := d.put(kind, &b.Config, true, b.Force)
	if err != nil {
		return err
	}
	if err := d.configured(before, changed, b.Force); err != nil {
		return d.about(kind, name, err)
	}
	if changed == 0 {
		d.outcome.Revision = rev
	}
	return nil
}

// about turns the pointers of a refusal, which are into the whole configuration, into pointers into the one object. A
// mistake that it makes elsewhere has that object's name instead.
func (d *making) about(kind policy.ObjectKind, name string, err error) error {
	var refusal *policy.Error
	if !errors.As(err, &refusal) {
		return err
	}
	c := d.Config()
	own := fmt.Sprintf("/%s/%d", kind.List, slices.Index(kind.Names(c), name))
	moved := *refusal
	moved.Problems = slices.Clone(refusal.Problems)
	for i := range moved.Problems {
		p := &moved.Problems[i]
		switch rest, ok := strings.CutPrefix(p.Pointer, own); {
		case ok && (rest == "" || rest[0] == '/'):
			p.Pointer = rest
		case p.Pointer != "":
			*p = p.WithText(message.Sprintf("%s: %s", describe(c, p.Pointer), p.Text()))
			p.Pointer = ""
		}
	}
	return &moved
}

func (b DeleteObject) apply(d *making) error {
	id, name, _ := strings.Cut(b.Object, "/")
	kind, ok := policy.KindOfObject(id)
	if !ok || name == "" {
		return policy.Errorf(policy.Invalid, "%q is not a configuration object; use KIND/NAME, such as pool/web-eu", b.Object)
	}
	_, rev, _ := kind.Get(d.base, name)
	if err := d.match(kind.Name+" "+strconv.Quote(name), rev); err != nil {
		return err
	}
	if _, _, ok := kind.Get(d.State, name); !ok {
		return policy.Errorf(policy.NotFound, "there is no %s %q", kind.Name, name)
	}
	before := d.Clone()
	kind.Delete(d.State, name)
	d.IDs.Delete(b.Object)
	if err := d.configured(before, 1, b.Force); err != nil {
		return d.referred(b.Object, err)
	}
	return nil
}

// referred says who refers to an object that is being deleted. The configuration was valid with it, so whatever is
// wrong without it is a reference.
func (d *making) referred(object string, err error) error {
	var refusal *policy.Error
	if !errors.As(err, &refusal) || refusal.Kind != policy.Invalid || len(refusal.Problems) == 0 {
		return err
	}
	c := d.Config()
	problems, incomplete := refusal.Problems, policy.Problems(refusal.Problems).Incomplete()
	if incomplete {
		problems = problems[:len(problems)-1]
	}
	var by []string
	for _, p := range problems {
		if who := describe(c, p.Pointer); !slices.Contains(by, who) {
			by = append(by, who)
		}
	}
	const most = 10
	text := strings.Join(by[:min(len(by), most)], ", ")
	if incomplete {
		text += " and possibly others"
	} else if len(by) > most {
		text += fmt.Sprintf(" and %d more", len(by)-most)
	}
	return policy.Errorf(policy.Conflict, "%s is in use by %s; remove those references first", object, text)
}

// describe names the object that a pointer into a configuration leads into: "/pools/3/region" is "pool/web-eu".
func describe(c *policy.Config, pointer string) string {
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

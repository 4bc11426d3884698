package web

import (
	"errors"
	"maps"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
)

// precheckMerge rejects a document that, once merged into base, has more errors than can be listed. Every node would
// otherwise store and check all of it, now and at each replay. Documents with fewer errors are left to change.Apply.
// The error's pointers are into doc.
func precheckMerge(doc *policy.Config, base func() *policy.Config) error {
	if tooManyProblems(doc.Validate()) == nil { // alone, doc also has an error for each reference to base
		return nil
	}
	merged := document.Merge(base(), doc)
	refusal := tooManyProblems(merged.Validate())
	if refusal == nil {
		return nil
	}
	return remapProblems(refusal, merged, doc)
}

// precheckMerge calls the function of the same name for one item of a batch, with the configuration that the earlier
// items produce.
func (r *changesReader) precheckMerge(doc *policy.Config) error {
	return precheckMerge(doc, func() *policy.Config {
		base, objects := r.state.Config(), map[string]map[string]any{}
		for _, k := range policy.ObjectKinds {
			objects[k.Name] = maps.Collect(k.In(base))
		}

		for _, item := range r.earlier {
			var put policy.Config
			switch {
			case item.Config != nil:
				put = item.Config.Document
			case item.PutObject != nil:
				put = item.PutObject.config()
			case item.DeleteObject != nil:
				kind, name, _ := strings.Cut(item.DeleteObject.Object, "/")
				delete(objects[kind], name)
			}

			for _, k := range policy.ObjectKinds {
				if item.Config != nil && !item.Config.Merge {
					clear(objects[k.Name])
				}
				maps.Insert(objects[k.Name], k.In(&put))
			}
		}

		base = new(policy.Config)
		for _, k := range policy.ObjectKinds {
			for _, object := range objects[k.Name] {
				k.Add(base, object)
			}
		}
		return base
	})
}

// tooManyProblems returns err if its list of problems was truncated, and nil otherwise.
func tooManyProblems(err error) *apierr.Error {
	if e, ok := errors.AsType[*apierr.Error](err); ok && apierr.Problems(e.Problems).Incomplete() {
		return e
	}
	return nil
}

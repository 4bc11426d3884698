package web

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"errors"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
)

// locateProblems rewrites the JSON pointers in err, which refer to the whole configuration sorted by name, as pointers
// and line numbers in the document that the client sent.
func locateProblems(err error, data []byte, doc *policy.Config, before *policy.State, merge bool) error {
	refusal, ok := err.(*apierr.Error)
	if !ok || len(refusal.Problems) == 0 {
		return err
	}
	return document.Locate(data, "", remapProblems(refusal, resultingConfig(before, doc, merge), doc))
}

// remapProblems returns a copy of refusal with its pointers into the configuration from rewritten to point into to.
func remapProblems(refusal *apierr.Error, from, to *policy.Config) *apierr.Error {
	move := pointerMapper(from, to)
	moved := *refusal
	moved.Problems = slices.Clone(refusal.Problems)
	for i := range moved.Problems {
		p := &moved.Problems[i]
		var elsewhere string
		p.Pointer, elsewhere = move(p.Pointer)
		if elsewhere != "" {
			p.Message = elsewhere + ", which is not in this document: " + p.Message
		}
	}

	return &moved
}

// resultingConfig returns the configuration that doc produces, alone or merged into the state before. The result is a
// copy, and can be large.
func resultingConfig(before *policy.State, doc *policy.Config, merge bool) *policy.Config {
	if !merge {
		return document.Merge(nil, before.WithOwned(doc))
	}
	return document.Merge(before.Config(), doc)
}

// pointerMapper returns a function that converts a pointer into from, such as "/pools/3/region", to the pointer to the
// same object in to. If to lacks the object, the function returns a description of it instead. Each kind's names are
// indexed once, because each of very many objects may have an error.
func pointerMapper(from, to *policy.Config) func(pointer string) (moved, elsewhere string) {
	type kindIndex struct {
		what string
		was  []string
		at   map[string]int
	}

	known := map[string]*kindIndex{}
	name := func(key string) *kindIndex {
		if n, ok := known[key]; ok {
			return n
		}

		known[key] = nil
		for _, k := range policy.ObjectKinds {
			if k.List == key {
				n := &kindIndex{k.Text, k.Names(from), map[string]int{}}
				for i, name := range slices.Backward(k.Names(to)) {
					n.at[name] = i
				}
				known[key] = n
			}
		}

		return known[key]
	}

	return func(pointer string) (moved, elsewhere string) {
		parts := strings.SplitN(strings.TrimPrefix(pointer, "/"), "/", 3)
		if len(parts) < 2 {
			return pointer, ""
		}

		n := name(parts[0])
		if n == nil {
			return pointer, ""
		}

		i, err := strconv.Atoi(parts[1])
		if err != nil || i < 0 || i >= len(n.was) {
			return pointer, ""
		}

		j, ok := n.at[n.was[i]]
		if !ok {
			return "", fmt.Sprintf("%s %q", n.what, n.was[i])
		}

		parts[1] = strconv.Itoa(j)
		return "/" + strings.Join(parts, "/"), ""
	}
}

// relocateProblems rewrites the JSON pointers in err, such as "/changes/2/updates/0", to point into the request body:
// "/changes/2/editZone/updates/0". before is the state to which the batch was applied.
func (in changesRequest) relocateProblems(err error, before *policy.State) error {
	refusal, ok := errors.AsType[*apierr.Error](err)
	if !ok {
		return err
	}

	moved := *refusal
	moved.Problems = slices.Clone(refusal.Problems)
	moves := map[int]func(string) (string, string){} // by index of the change
	for i := range moved.Problems {
		p := &moved.Problems[i]
		parts := strings.SplitN(p.Pointer, "/", 4) // "", "changes", "2", the rest
		if len(parts) < 3 || parts[1] != "changes" {
			continue
		}

		n, err := strconv.Atoi(parts[2])
		if err != nil || n < 0 || n >= len(in.Changes) {
			continue
		}

		item, rest := in.Changes[n], ""
		if len(parts) == 4 {
			rest = "/" + parts[3]
		}

		at := "/changes/" + parts[2] + "/" + item.keys()[0]
		switch {
		case item.PutObject != nil:
			at += "/" + item.PutObject.kinds[0].Name
		case item.PutEndpoint != nil && rest != "":
			at += "/endpoint"
		case item.Config != nil && rest != "":
			if moves[n] == nil {
				moves[n] = pointerMapper(resultingConfig(before, &item.Config.Document, item.Config.Merge), &item.Config.Document)
			}
			var elsewhere string
			rest, elsewhere = moves[n](rest)
			if elsewhere != "" {
				p.Message = elsewhere + ", which is not in this document: " + p.Message
			}
			at += "/document"
		}
		p.Pointer = at + rest
	}

	return &moved
}

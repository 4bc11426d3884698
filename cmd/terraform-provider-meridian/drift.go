package main

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

// A saved plan can be applied long after it was made, and a write replaces a whole object. So each store compares the
// object with the plan's prior state before it writes. Revisions cannot do that: they also advance with the endpoints of
// other owners, and with the other records of a zone.

var errDrift = errors.New("it has changed in Meridian since the plan was made")

// driftAdvice ends the errors that wrap errDrift.
const driftAdvice = "\n\nMake a new plan, without -refresh=false, to see the difference. To keep it, first copy it into the configuration."

// checkDrift returns an error if an update or a deletion would undo a change that the plan has not seen. current is the
// object as the API returns it, without owners, or nil if there is none.
func (w *write) checkDrift(current tfconfig.Object) error {
	if w.creates() || (current == nil && w.deletes()) {
		return nil
	}

	r := w.resource
	if current == nil {
		return fmt.Errorf("%w: the %s was deleted, and this plan would put it back.%s", errDrift, r.Text, driftAdvice)
	}

	current, err := r.canonical(current)
	if err != nil {
		return err
	}

	prior, _ := r.objectOf(w.prior) // it was validated before it was stored
	if prior, err = r.Canonical(prior); err != nil {
		return fmt.Errorf("the state cannot be compared with the %s; make a new plan, without -refresh=false: %v", r.Text, err)
	}

	var planned tfconfig.Object
	if !w.deletes() {
		if planned, err = r.Canonical(w.object); err != nil {
			return err
		}
	}

	if r.Name == "pool" {
		indexEndpoints(prior, current, planned)
	}

	var paths []string
	for _, pointer := range overwritten("", composed(prior), composed(current), composed(planned)) {
		_, path := r.Shape.Locate(pointer)
		paths = append(paths, path) // without the values, which may be sensitive
	}
	if paths == nil {
		return nil
	}

	const most = 10
	paths = message.Shorten(paths, most)
	return fmt.Errorf("%w, so the %s was left as it is. This plan would overwrite: %s.%s", errDrift, r.Text, strings.Join(paths, ", "), driftAdvice)
}

// indexEndpoints replaces the endpoints of three versions of a pool with objects that have them by quoted name. It
// leaves out the registered servers that the plan does not list. planned may be nil.
func indexEndpoints(prior, current, planned tfconfig.Object) {
	index := func(pool tfconfig.Object) tfconfig.Object {
		byName := tfconfig.Object{}
		for _, e := range endpointsIn(pool) {
			if !isRegistered(e) || findEndpoint(planned, e["name"]) != nil {
				byName[strconv.Quote(fmt.Sprint(e["name"]))] = e
			}
		}
		return byName
	}

	prior["endpoints"] = index(prior)
	current["endpoints"] = index(current)
	if planned != nil {
		planned["endpoints"] = index(planned)
	}
}

// isRegistered reports whether an endpoint without an owner of its own is a server that comes and goes by itself.
func isRegistered(endpoint tfconfig.Object) bool { return endpoint["removeAfter"] != nil }

// pointerEscaper encodes one key of a JSON pointer.
var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

// overwritten returns the JSON pointers, below at, of the values in current that are neither as in prior nor as planned.
// A list is one value, because its items have no identity.
func overwritten(at string, prior, current, planned any) (pointers []string) {
	if reflect.DeepEqual(current, prior) || reflect.DeepEqual(current, planned) {
		return nil
	}

	was, wasObject := prior.(tfconfig.Object)
	is, isObject := current.(tfconfig.Object)
	next, staysObject := planned.(tfconfig.Object)
	if !wasObject || !isObject || (!staysObject && planned != nil) {
		return []string{at}
	}

	keys := maps.Clone(was)
	maps.Copy(keys, is)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		pointers = append(pointers, overwritten(at+"/"+pointerEscaper.Replace(key), was[key], is[key], next[key])...)
	}
	return pointers
}

// composed returns v with its text in Unicode's normal form C, to which Terraform converts whatever it stores.
func composed(v any) any {
	switch v := v.(type) {
	case string:
		return norm.NFC.String(v)
	case []any:
		list := make([]any, len(v))
		for i := range v {
			list[i] = composed(v[i])
		}
		return list
	case tfconfig.Object:
		o := tfconfig.Object{}
		for key, member := range v {
			o[norm.NFC.String(key)] = composed(member)
		}
		return o
	}

	return v
}

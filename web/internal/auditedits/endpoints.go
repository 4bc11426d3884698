package auditedits

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// ByPool returns an audit entry and its new values as the API shows them. The edits of single endpoints become
// one edit for each pool, as if it had no other endpoints.
func ByPool(e auditlog.Entry, after map[string]json.RawMessage) (auditlog.Entry, map[string]json.RawMessage) {
	rest := e.Edits
	e.Edits, after = nil, maps.Clone(after)
	for len(rest) > 0 {
		if _, _, ok := rest[0].Endpoint(); !ok {
			e.Edits, rest = append(e.Edits, rest[0]), rest[1:]
			continue
		}

		pool := rest[0].Whole()
		var was, is []json.RawMessage
		for ; len(rest) > 0 && rest[0].Whole() == pool; rest = rest[1:] {
			was, is = append(was, rest[0].Before), append(is, after[rest[0].ID()])
			if rest[0].After != "" && is[len(is)-1] == nil { // the value is lost, but the endpoint was not deleted
				_, name, _ := rest[0].Endpoint()
				is[len(is)-1], _ = json.Marshal(map[string]string{"name": name})
			}
		}

		after[pool] = poolOfEndpoints(is)
		e.Edits = append(e.Edits, auditlog.Edit{Object: pool, Before: poolOfEndpoints(was), After: auditlog.Sum(after[pool])})
	}
	return e, after
}

// poolOfEndpoints returns the JSON of a pool that has only the endpoints in list which are not nil.
func poolOfEndpoints(list []json.RawMessage) json.RawMessage {
	list = slices.DeleteFunc(list, func(v json.RawMessage) bool { return v == nil })
	pool, _ := json.Marshal(map[string]any{"endpoints": list}) // the values are valid JSON
	return pool
}

// ChangesEndpoint reports whether object is the ID of an endpoint that an entry changed by writing its whole pool.
func ChangesEndpoint(e auditlog.Entry, after map[string]json.RawMessage, object string) bool {
	pool, name, ok := auditlog.Edit{Object: object}.Endpoint()
	if !ok {
		return false
	}

	endpointIn := func(value json.RawMessage) *policy.Endpoint {
		var p policy.Pool
		if json.Unmarshal(value, &p) != nil || p.EndpointIndex(name) < 0 {
			return nil
		}
		return &p.Endpoints[p.EndpointIndex(name)]
	}
	return slices.ContainsFunc(e.Edits, func(edit auditlog.Edit) bool {
		return edit.Object == "pool/"+pool && !reflect.DeepEqual(endpointIn(edit.Before), endpointIn(after[edit.Object]))
	})
}

package policy

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestValidSinceFollowsTemplates(t *testing.T) {
	set := func(s *State, kind, name, text string) {
		k := ObjectKinds[slices.IndexFunc(ObjectKinds, func(k ObjectKind) bool { return k.Name == kind })]
		v := k.New()
		if err := json.Unmarshal([]byte(text), v); err != nil {
			t.Fatal(err)
		}
		k.Set(s, name, v, 1)
	}

	before, after := NewState(), NewState()
	for _, s := range []*State{before, after} {
		set(s, "pool", "web", `{"name": "web", "endpoints": [{"name": "a", "address": "192.0.2.1"}]}`)
	}

	set(before, "template", "shared", `{"name": "shared", "steer": {"pool": "web"}}`)
	after.Templates = before.Templates
	set(after, "service", "www.example.com", `{"name": "www.example.com", "steer": {"template": "shared"}}`)
	if part, ok := after.ValidSince(before); !ok || len(part.Services) != 1 {
		t.Errorf("a new service that uses a template: got %+v, %v", part, ok)
	}
}

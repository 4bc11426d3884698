package zonecmd

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestWideGrantsAreShownAndSurviveAnUndo(t *testing.T) {
	key := api.TSIGKey{Name: "k", Grants: []string{"a.test", "b.test", "c.test"}, WideGrants: []string{"a.test", "b.test"}}
	if got, want := describeGrants(key), "a.test (also NS, SOA and DS); b.test (also NS, SOA and DS); c.test"; got != want {
		t.Errorf("describeGrants() = %q, want %q", got, want)
	}

	got := strings.Join(tsigUndoCommand(key, api.TSIGKeyEdit{Grants: &[]string{"a.test"}}), " ")
	if want := "tsig set k --grant a.test --grant b.test --grant c.test --grant b.test NS,SOA,DS"; got != want {
		t.Errorf("undo = %q, want %q", got, want)
	}
}

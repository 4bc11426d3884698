package apierr

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestErrors(t *testing.T) {
	err := fmt.Errorf("over: %w", Errorf(Conflict, "%s is there", "x"))
	if KindOf(err) != Conflict || KindOf(errors.New("x")) != "" || KindOf(nil) != "" || !strings.Contains(err.Error(), "x is there") {
		t.Error(err)
	}

	for want, p := range map[string]Problem{
		"m": {Message: "m"}, "/a: m": {Pointer: "/a", Message: "m"}, "f: m": {File: "f", Message: "m"},
		"f:3: m": {File: "f", Line: 3, Message: "m"}, "f:3:5: /a: m": {File: "f", Line: 3, Column: 5, Pointer: "/a", Message: "m"},
	} {
		if p.String() != want {
			t.Errorf("%+v prints as %q", p, p.String())
		}
	}

	if Problems(nil).Err("x") != nil {
		t.Error("no problems are an error")
	}
}

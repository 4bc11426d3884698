package main

import (
	"strings"
	"testing"
)

func TestDemoStartsWithHowToLogIn(t *testing.T) {
	var out strings.Builder
	(&demo{out: &out}).printWelcome("a $token")
	first, _, _ := strings.Cut(out.String(), "dig ")
	for _, want := range []string{
		"Web UI:  http://127.0.0.1:8080\n", "choose Token and paste a $token\n",
		"export MERIDIAN_ADDR=http://127.0.0.1:8080\n", "export MERIDIAN_TOKEN='a $token'\n",
	} {
		if !strings.Contains(first, want) {
			t.Errorf("%q is missing from:\n%s", want, first)
		}
	}
}

package web_test

import (
	"strings"
	"testing"
)

func TestFenceIsWarnedOfOnce(t *testing.T) {
	const document = `{"services":[{"name":"eu.example.com","steer":{"fence":true,"geo":[{"match":{"countries":["DE"]},"pool":"web-eu"}]}}]}`
	r := newLoadedRig(t)
	for _, want := range []int{1, 0} {
		for _, path := range []string{"/config?merge=true&dryRun=true", "/config?merge=true"} {
			body := string(r.send("PUT", path, document).wantStatus(200).body)
			if got := strings.Count(body, "and no default"); got != want {
				t.Errorf("%s: got %d warnings of the fence, want %d: %s", path, got, want, body)
			}
		}
	}
}

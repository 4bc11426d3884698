package demo

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestDemoStartsWithHowToLogIn(t *testing.T) {
	var out strings.Builder
	(&demo{out: &out}).printWelcome("a $token")

	first, _, _ := strings.Cut(out.String(), "curl ")
	for _, want := range []string{
		"Web UI:  http://127.0.0.1:8080\n", "choose Token and paste a $token\n",
		"export MERIDIAN_ADDR=http://127.0.0.1:8080\n", "export MERIDIAN_TOKEN='a $token'\n",
	} {
		if !strings.Contains(first, want) {
			t.Errorf("%q is missing from:\n%s", want, first)
		}
	}
}

func TestDemoKeepsTheNodeNamesOfItsData(t *testing.T) {
	earlier := t.TempDir()
	present := filepath.Join(t.TempDir(), "new")
	if _, err := demoNodeNames(present); err != nil {
		t.Fatal(err)
	}

	for dir, want := range map[string][]string{
		earlier: {"us-east", "eu-central", "ap-southeast"},
		present: {"ns1", "ns2", "ns3"},
	} {
		if err := os.Mkdir(filepath.Join(dir, "us-east"), 0o700); err != nil {
			t.Fatal(err)
		}

		for range 2 {
			if got, err := demoNodeNames(dir); err != nil || !slices.Equal(got, want) {
				t.Errorf("names = %v, %v, want %v", got, err, want)
			}
		}
	}
}

func TestDemoStatusPage(t *testing.T) {
	var page demoNotices
	for _, call := range []struct {
		key, body string
		want      int
	}{
		{"d1/announce", `{"drill": "d1", "plan": "leave"}`, http.StatusOK},
		{"d1/announce", `{"drill": "d1", "plan": "leave"}`, http.StatusOK},
		{"d2/announce", `{"drill": "d2", "plan": "le\u001bave", "real": true}`, http.StatusOK},
		{"d3/announce", `{}`, http.StatusBadRequest},
	} {
		req := httptest.NewRequest(http.MethodPost, "/status", strings.NewReader(call.body))
		req.Header.Set("Idempotency-Key", call.key)

		res := httptest.NewRecorder()
		page.post(res, req)
		if res.Code != call.want {
			t.Errorf("%s: status %d, want %d", call.body, res.Code, call.want)
		}
	}

	res := httptest.NewRecorder()
	page.show(res, nil)

	var got []string
	for line := range strings.Lines(res.Body.String()) {
		if _, notice, ok := strings.Cut(line, " UTC  "); ok {
			got = append(got, notice)
		}
	}

	want := []string{
		"This is only a test: drill d1 is rehearsing the plan leave.\n",
		"We have an outage: failover d2 is running the plan le ave.\n",
	}
	if !slices.Equal(got, want) {
		t.Errorf("notices = %q, want %q", got, want)
	}
}

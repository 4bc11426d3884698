package externaldns

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// fixedCluster has one zone, pool and service, and accepts every write without applying it.
type fixedCluster struct{ writes int }

func (*fixedCluster) Get(_ context.Context, path string, into any) (uint64, error) {
	path, _, _ = strings.Cut(path, "?")
	body := map[string]string{
		"/zones": `{"items":[{"name":"example.org","revision":1}]}`,
		"/zones/example.org/rrsets": `{"items":[{"name":"a.example.org.","type":"A","ttl":60,"records":["192.0.2.1"]},
			{"name":"a.example.org.","type":"TXT","ttl":60,"records":["\"heritage=external-dns\""]}]}`,
		"/config": `{"regions":[{"name":"eu"}],"pools":[{"name":"web","region":"eu","endpoints":[{"name":"a","address":"192.0.2.2"}]}],
			"services":[{"name":"www.example.org","steer":{"pool":"web"}}]}`,
	}[path]
	if into == nil || body == "" {
		return 1, nil
	}

	return 1, json.Unmarshal([]byte(body), into)
}

func (c *fixedCluster) Post(_ context.Context, _ string, body any) error {
	c.writes++
	_, err := json.Marshal(body)
	return err
}

// post sends a body to a new provider, and returns the response and the number of writes that it caused.
func post(t testing.TB, path, body string) (*httptest.ResponseRecorder, int) {
	cluster := new(fixedCluster)
	p, err := New(t.Context(), cluster, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}

	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(body))
	w := httptest.NewRecorder()
	r.Header.Set("Content-Type", contentType)
	p.Handler().ServeHTTP(w, r)
	return w, cluster.writes
}

// FuzzRecords sends a list of records to be adjusted, and as each part of a plan.
func FuzzRecords(f *testing.F) {
	const plain = `[{"dnsName":"b.example.org","recordType":"A","targets":["192.0.2.1"],"recordTTL":60}]`
	if w, writes := post(f, "/records", `{"create":`+plain+`}`); writes == 0 {
		f.Fatalf("nothing was written: %s", w.Body)
	}

	f.Add(plain)
	f.Add(`[{"dnsName":"a.example.org","recordType":"TXT","targets":["\"heritage=external-dns\""],"labels":{"ownedRecord":"a.example.org"}}]`)
	f.Add(`[{"dnsName":"*.example.org","recordType":"CNAME","targets":["x.example"]},{"dnsName":"example.org","recordType":"MX","targets":["0 ."]}]`)
	f.Add(`[{"dnsName":"new.example.org","recordType":"AAAA","setIdentifier":"eu","targets":["2001:db8::1"],"providerSpecific":[` +
		`{"name":"webhook/pool","value":"new"},{"name":"webhook/weight","value":"07"},{"name":"webhook/region","value":"eu"}]}]`)
	f.Add(`[{"dnsName":"_s._tcp.example.org","recordType":"SRV","targets":["1 2 3 a.example.org"]},null]`)

	f.Fuzz(func(t *testing.T, list string) {
		post(t, "/adjustendpoints", list)
		for _, plan := range []string{`{"create":@}`, `{"delete":@}`, `{"updateOld":@,"updateNew":@}`} {
			post(t, "/records", strings.ReplaceAll(plan, "@", list))
		}
	})
}

func TestBodyWithTooManyValues(t *testing.T) {
	w, _ := post(t, "/adjustendpoints", "["+strings.Repeat("{},", maxValues+1)+"{}]")
	if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "values") {
		t.Errorf("POST /adjustendpoints: status %d, want 400 about too many values: %s", w.Code, w.Body)
	}
}

package notify

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestFailedCallQuotesItsResponse(t *testing.T) {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		http.Error(w, string(body), http.StatusConflict)
	}))
	defer receiver.Close()

	for body, want := range map[string]string{
		"orders-replica-12 lags by 42 s, not promoting\nstack": ": orders-replica-12 lags by 42 s, not promoting",
		`{"code": 7, "error": "pg2 is 3 MB behind"}`:           ": pg2 is 3 MB behind",
		"{\n\"lag\": 42\n}":                             "",
		"Cannot POST /hooks/s3cret":                     ": Cannot POST [hidden]",
		"no route to postgres://app:pw@db/orders today": ": no route to [hidden] today",
		`bad login {"password": "two words"}`:           ": bad login [hidden]",
		"invalid api key sk_live_4eC39H":                ": invalid api key [hidden]",
		"password hunter2 rejected":                     ": password [hidden] rejected",
		`"S3cr3t!pass#word" is wrong`:                   ": [hidden] is wrong",
		"got Bearer abc":                                ": got Bearer [hidden]",
		"AKIAIOSFODNN7EXAMPLE has expired":              ": [hidden] has expired",
		"red\x1b\u202ealert":                            ": red alert",
		strings.Repeat("é ", 500):                       ": " + strings.Repeat("é ", maxExcerptLength/2) + "…",
		"<html>Conflict</html>":                         "",
		"\xff\xfe":                                      "",
		"":                                              "",
	} {
		_, err := newCaller().CallOnce(t.Context(), notification.WebhookCall{URL: receiver.URL + "/hooks/s3cret", Body: []byte(body)})
		if want = "the receiver returned 409 Conflict" + want; err == nil || err.Error() != want {
			t.Errorf("the response %q gives %v, want %s", body, err, want)
		}
	}
}

package web

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// Tokens and logins last as long as they should however wrong the cluster's clock is, and end without a write.
func TestExpiryByClusterClock(t *testing.T) {
	for _, ahead := range []time.Duration{0, 48 * time.Hour, -48 * time.Hour} {
		var passed time.Duration
		s := newTestServer()
		s.cfg.Registry = nil
		s.cfg.Now = func() time.Time { return webtest.Start.Add(ahead + passed) }
		s.cfg.ClockAhead = func() time.Duration { return ahead }

		var made api.TokenMade
		created := callAs(s, webtest.Token, "POST", "/tokens", `{"name":"brief","role":"viewer","expiresIn":"1h"}`)
		if err := json.Unmarshal(created.Body.Bytes(), &made); err != nil {
			t.Fatal(err)
		}

		login := callAs(s, webtest.Token, "POST", "/session/token", `{"token":"`+webtest.Token+`"}`)
		if login.Code != http.StatusCreated {
			t.Errorf("%v ahead: got %d for a login, want 201: %s", ahead, login.Code, login.Body)
			continue
		}

		expect := func(want int) {
			t.Helper()
			request := httptest.NewRequest("GET", basePath+"/zones", nil)
			request.AddCookie(login.Result().Cookies()[0])
			session, token := serve(s, request).Code, callAs(s, made.Token, "GET", "/zones", "").Code
			if session != want || token != want {
				t.Errorf("%v ahead, after %v: got %d for the session and %d for the token, want %d", ahead, passed, session, token, want)
			}
		}

		expect(http.StatusOK)
		passed = 2 * time.Hour
		expect(http.StatusUnauthorized)
	}
}

// A new signal is fresh, however wrong the cluster's clock is.
func TestSignalAgeByClusterClock(t *testing.T) {
	const ahead = 48 * time.Hour
	s := newTestServer()
	s.cfg.Registry = nil
	s.cfg.Now = func() time.Time { return webtest.Start.Add(ahead) }
	s.cfg.ClockAhead = func() time.Duration { return ahead }

	callAs(s, webtest.Token, "PUT", "/signals/ok", `{"status":"up"}`)
	got := callAs(s, webtest.Token, "GET", "/signals/ok", "").Body.String()
	if !strings.Contains(got, `"stale": false`) || !strings.Contains(got, `"age": "0s"`) {
		t.Errorf("got %s, want a signal that was just set", got)
	}
}

package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

func hasStatus(err error, status int) bool {
	response, ok := errors.AsType[*harness.HTTPError](err)
	return ok && response.Status == status
}

// whenAvailable repeats an API call while it gets the status 503, as during an election, and returns its last error.
func whenAvailable(call func() error) (err error) {
	_ = harness.Poll(time.Minute, func() error {
		if err = call(); hasStatus(err, http.StatusServiceUnavailable) {
			return err
		}
		return nil
	})
	return err
}

// mustPut sends a PUT request to the first node.
func mustPut(c *harness.Cluster, path, media string, body []byte) {
	c.T.Helper()
	c.Must(whenAvailable(func() error { return c.CallAPI(0, http.MethodPut, path, media, body, nil) }))
}

// mustCreateToken creates a token on the first node, and returns its value.
func mustCreateToken(c *harness.Cluster, role api.Role) string {
	c.T.Helper()
	var made api.TokenMade
	attempt := 0

	c.Must(whenAvailable(func() error {
		attempt++ // one that failed may still have taken its name
		body := fmt.Appendf(nil, `{"name":"%s-%d","role":%[1]q}`, role, attempt)
		return c.CallAPI(0, http.MethodPost, "/tokens", "application/json", body, &made)
	}))
	return made.Token
}

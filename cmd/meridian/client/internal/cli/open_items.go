package cli

import (
	"context"
	"net/http"

	"github.com/meridian-gtm/meridian/web/api"
)

// ListOpen asks for only the open items of a list. Nodes up to 0.5.0 refuse that and are asked for all, so the caller
// must still skip the closed ones.
func ListOpen(ctx context.Context, list func(context.Context, ...api.RequestEditorFn) (*http.Response, error)) (*http.Response, error) {
	res, err := list(ctx, func(_ context.Context, req *http.Request) error {
		req.URL.RawQuery = "open=true"
		return nil
	})
	if err != nil || res.StatusCode != http.StatusBadRequest {
		return res, err
	}

	res.Body.Close()
	return list(ctx)
}

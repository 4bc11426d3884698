package demo

import (
	"context"
	"net"
	"net/http"
	"path/filepath"

	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/policy"
)

// send sends a request to the first node. Once that node has refused the demo's token, it uses the node's socket.
func (d *demo) send(req *http.Request) (*http.Response, error) {
	if !d.tokenRefused.Load() {
		res, err := http.DefaultClient.Do(req)
		if err == nil && res.StatusCode == http.StatusUnauthorized {
			d.tokenRefused.Store(true)
		}
		return res, err
	}

	dir := filepath.Join(d.dir, demoRegions[0].name)
	token, err := localadmin.Token(dir)
	if err != nil {
		return nil, err
	}

	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(dir, policy.SocketName))
	}
	local := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}

	req.Header.Set("Authorization", "Bearer "+token)
	return local.Do(req)
}

package docs

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// TestAutoscaling runs the example script on a server that stops as soon as the script exits. Its clients
// keep every answer for the whole TTL.
func TestAutoscaling(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("curl is not installed")
	}
	script := harness.ReadRepoFile(t, "deploy/examples/autoscaling/register.sh")

	const ttl, host = 3, "127.0.9.9"
	c := harness.NewCluster(t)
	c.StartAndConfigure("interval: 2s, timeout: 1900ms, fall: 3, rise: 1", ttl)
	region := c.Regions[0]
	pool := "web-" + region.Name
	_, port, _ := net.SplitHostPort(region.Addr)

	listener, err := net.Listen("tcp", net.JoinHostPort(host, port))
	c.Must(err)
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	go server.Serve(listener)
	defer server.Close()

	var token struct{ Token string }
	c.Must(c.CallAPI(0, http.MethodPost, "/tokens", "application/json", fmt.Appendf(nil, `{"name":"servers","role":"editor","scopes":["pool/%s"]}`, pool), &token))

	dir := t.TempDir()
	harness.WriteFile(t, filepath.Join(dir, "register.sh"), script)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	cmd, err := harness.DocShell(ctx, dir, "exec sh register.sh "+pool+" i-1 "+host, "MERIDIAN_ADDR=http://"+c.Nodes[1].APIAddr, "MERIDIAN_TOKEN="+token.Token)
	c.Must(err)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	c.Must(cmd.Start())

	clients := newCachingClients(c, region, ttl)
	harness.Eventually(t, time.Minute, "the server gets clients", func() error {
		if clients.request(); clients.cached[host].IsZero() {
			return errors.New("no answer has had it")
		}
		return nil
	})

	c.Must(cmd.Process.Signal(syscall.SIGTERM))
	stopped := make(chan error, 1)
	go func() { stopped <- errors.Join(cmd.Wait(), server.Close()) }()

	harness.Eventually(t, 2*time.Minute, "nothing is left of the server", func() error {
		clients.request()
		var controls struct{ Items []struct{ Target string } }
		c.Must(c.CallAPI(0, http.MethodGet, "/controls", "", nil, &controls))
		if len(stopped) == 0 || len(controls.Items) > 0 {
			return fmt.Errorf("the script is running, or has left %v", controls.Items)
		}
		return nil
	})
	c.Must(<-stopped)

	if out, err := c.RunCLI(0, "undrain", "endpoint/"+pool+"/i-1"); err != nil || !strings.Contains(out, "has already ended") {
		t.Errorf("undrain: %s%v", out, err)
	}
}

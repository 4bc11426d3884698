// Package demo implements meridian demo: three real nodes on loopback, with web servers that can be broken and simulated
// clients. Start at [Command].
package demo

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/internal/manual"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/internal/serve"
)

//go:embed zone.txt
var demoZone []byte

// demoExtras completes config.yaml, which tests also apply to earlier releases.
//
//go:embed extras.yaml
var demoExtras []byte

//go:embed config.yaml
var demoDocument []byte

// demoRegions lists the regions of the demo, with one node and one backend each.
var demoRegions = []struct {
	name, client, country string
	backend               string
	dns, api, cluster     string
}{
	{"us-east", "8.8.8.8", "the United States", "127.0.1.1", "127.0.0.1:5301", "127.0.0.1:8080", "127.0.0.1:7301"},
	{"eu-central", "91.10.0.1", "Germany", "127.0.2.1", "127.0.0.1:5302", "127.0.0.1:8081", "127.0.0.1:7302"},
	{"ap-southeast", "165.21.0.1", "Singapore", "127.0.3.1", "127.0.0.1:5303", "127.0.0.1:8082", "127.0.0.1:7303"},
}

// demoFaultsAddr is the address of the server that breaks and heals backends, and has the status page.
const demoFaultsAddr = "127.0.0.1:8090"

// Command returns meridian demo. The nodes report version as their own, and serve pages at /docs.
func Command(version string, pages manual.Source) *cobra.Command {
	var dir, level string
	c := &cobra.Command{
		Use:   "demo",
		Short: "Try a three-region cluster on this machine",
		Long: `Run a real cluster on loopback. Its nodes, ns1 to ns3, are in the regions us-east, eu-central
and ap-southeast. Each region has a web server that you can break, and www.example.com sends
clients to the nearest one that is up. Simulated clients use that name.

  Web UI and API  http://127.0.0.1:8080 (the other nodes use 8081 and 8082)
  DNS             127.0.0.1, ports 5301, 5302 and 5303, UDP and TCP
  Admin token     MERIDIAN_TOKEN if it is set, otherwise generated
  Status page     http://127.0.0.1:8090/status, to which the plan leave-us-east posts

Once all nodes are up, the demo prints how to log in, the first thing to try, and "ready".
Ctrl-C stops it and deletes its data, unless you pass --data-dir.

To change how a region's server behaves, run curl -X POST http://127.0.0.1:8090/WHAT/REGION:

  break    It refuses connections. Its clients leave within seconds.
  degrade  It fails half of its requests. Its clients leave, until a minute after you heal it.
  errors   It fails all requests but its health check. Its clients stay, and within 20 seconds
           meridian status says so.
  heal     It works again.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
			defer stop()

			log, err := serve.NewLogger(demoLog{cmd.ErrOrStderr(), ctx.Done()}, level)
			if err != nil {
				return err
			}

			if dir == "" {
				if dir, err = os.MkdirTemp("", "meridian-demo-"); err != nil {
					return err
				}
				defer os.RemoveAll(dir)
			}

			d := demo{dir: dir, token: os.Getenv("MERIDIAN_TOKEN"), out: cmd.OutOrStdout()}
			if d.nodes, err = demoNodeNames(dir); err != nil {
				return err
			}

			group, ctx := errgroup.WithContext(ctx)
			for i := range demoRegions {
				group.Go(func() error {
					return d.runNode(ctx, i, node.Options{Version: version, Log: log, Manual: manual.Handler(pages)})
				})
				group.Go(func() error { return d.runBackend(ctx, i) })
			}

			group.Go(func() error { return d.serveFaults(ctx) })
			group.Go(func() error { return d.configure(ctx) })
			if err := group.Wait(); err != nil && !errors.Is(err, context.Canceled) {
				return err
			}
			return nil
		},
	}

	c.Flags().StringVar(&dir, "data-dir", "", "keep the data here instead of in a temporary directory")
	c.Flags().StringVar(&level, "log-level", "error", "debug, info, warn or error")
	return c
}

// demoLog writes the nodes' log until the demo is interrupted. They all stop at once, and would report each other's loss.
type demoLog struct {
	out         io.Writer
	interrupted <-chan struct{}
}

func (l demoLog) Write(line []byte) (int, error) {
	select {
	case <-l.interrupted:
		return len(line), nil
	default:
		return l.out.Write(line)
	}
}

// demo is one run of `meridian demo`: three nodes and their backends in this process.
type demo struct {
	dir      string
	token    string
	out      io.Writer
	nodes    []string // the name of each region's node
	backends [3]demoBackend
	notices  demoNotices

	tokenRefused atomic.Bool // the first token no longer works, as after a rekey
}

// demoNodeNames returns the names of the nodes whose data is in dir. Earlier releases named them after their regions,
// and their data opens only under those names. So a directory gets a mark before it gets any data with the present ones.
func demoNodeNames(dir string) ([]string, error) {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}

	const mark = "numbered-nodes"
	if exists(demoRegions[0].name) && !exists(mark) {
		return []string{demoRegions[0].name, demoRegions[1].name, demoRegions[2].name}, nil
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return []string{"ns1", "ns2", "ns3"}, os.WriteFile(filepath.Join(dir, mark), nil, 0o600)
}

// runNode runs node i until ctx is done. The second and third nodes wait for the first one's token.
func (d *demo) runNode(ctx context.Context, i int, opts node.Options) error {
	r := demoRegions[i]
	cfg := &node.Config{
		Node: d.nodes[i], Region: r.name, DataDir: filepath.Join(d.dir, r.name),
		DNS: node.DNS{Listen: []string{r.dns}}, API: node.API{Listen: r.api},
		Cluster: node.Cluster{Listen: r.cluster, Bootstrap: i == 0},
		Probing: node.Probing{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}},
	}

	if i > 0 {
		cfg.Cluster.Join = []string{demoRegions[0].cluster}
	}
	if err := cfg.Complete(); err != nil {
		return err
	}

	opts.Token = d.token
	if i > 0 && opts.Token == "" {
		var err error
		if opts.Token, err = d.adminToken(ctx); err != nil {
			return err
		}
	}

	n, err := node.New(*cfg, opts)
	if err != nil {
		return fmt.Errorf("node %s: %w", d.nodes[i], err)
	}
	return n.Run(ctx)
}

// adminToken returns the configured token, or else waits until the first node has generated one.
func (d *demo) adminToken(ctx context.Context) (string, error) {
	if d.token != "" {
		return d.token, nil
	}

	file := filepath.Join(d.dir, demoRegions[0].name, "admin.token")
	var token string
	err := retry(ctx, func() error {
		b, err := os.ReadFile(file)
		token = strings.TrimSpace(string(b))
		return err
	})
	return token, err
}

// retry calls try every 100 ms until it succeeds or ctx is done.
func retry(ctx context.Context, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// configure loads the zone and configuration through the API, as an operator would, unless an earlier run has done so.
// Once the cluster is ready, it prints the welcome text and runs the simulated clients until ctx is done.
func (d *demo) configure(ctx context.Context) error {
	token, err := d.adminToken(ctx)
	if err != nil {
		return err
	}

	marker := filepath.Join(d.dir, "prepared")
	if _, err := os.Stat(marker); errors.Is(err, os.ErrNotExist) {
		show := "http://" + demoRegions[0].api + "/api/v1/backup/passphrase" // or the status would advise keeping it
		if err := retry(ctx, func() error { return d.request(ctx, http.MethodPost, show, token, "", nil, nil) }); err != nil {
			return err
		}

		for _, put := range []struct {
			path, media string
			body        []byte
		}{{"/api/v1/zones/example.com", "text/dns", demoZone}, {"/api/v1/config", "application/yaml", slices.Concat(demoExtras, demoDocument)}} {
			if err := retry(ctx, func() error { return d.put(ctx, token, put.path, put.media, put.body) }); err != nil {
				return err
			}
		}

		if err := os.WriteFile(marker, nil, 0o600); err != nil {
			return err
		}
	}

	if err := retry(ctx, func() error { return d.checkReady(ctx, token) }); err != nil {
		return err
	}

	clients := &demoClients{demo: d, token: token, region: map[[2]int]int{}}
	_ = clients.report(ctx, time.Now().Truncate(time.Second), time.Second) // so that even the first drain has a rate before it
	if d.tokenRefused.Load() {
		token = "YOUR-NEW-TOKEN"
	}

	d.printWelcome(token)
	clients.run(ctx)
	return nil
}

// put sends a PUT request to the first node.
func (d *demo) put(ctx context.Context, token, path, media string, body []byte) error {
	return d.request(ctx, http.MethodPut, "http://"+demoRegions[0].api+path, token, media, body, nil)
}

// request calls the API and decodes the JSON response into into, unless that is nil.
func (d *demo) request(ctx context.Context, method, url, token, media string, body []byte, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return err
	}

	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("Content-Type", media)
	res, err := d.send(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	answer, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	if res.StatusCode >= 300 {
		return fmt.Errorf("%s %s: %s: %s", method, url, res.Status, answer)
	}
	if into == nil {
		return nil
	}

	return json.Unmarshal(answer, into)
}

// checkReady returns nil if all three nodes vote, and each node steers every region's clients to that region's backend.
func (d *demo) checkReady(ctx context.Context, token string) error {
	var c struct {
		Leader  string `json:"leader"`
		Members []struct {
			Voter bool `json:"voter"`
		} `json:"members"`
	}
	if err := d.request(ctx, http.MethodGet, "http://"+demoRegions[0].api+"/api/v1/cluster", token, "", nil, &c); err != nil {
		return err
	}

	voters := 0
	for _, m := range c.Members {
		if m.Voter {
			voters++
		}
	}

	if voters != len(demoRegions) || c.Leader == "" {
		return fmt.Errorf("the demo cluster is not ready: %d of %d nodes are Raft voters, and it needs all of them and an elected leader", voters, len(demoRegions))
	}

	for _, server := range demoRegions {
		for _, r := range demoRegions {
			address, err := demoResolve(ctx, server.dns, r.client)
			if err != nil {
				return err
			}
			if address != r.backend {
				return fmt.Errorf("the node in %s does not yet return the expected address %s to clients in %s", server.name, r.backend, r.country)
			}
		}
	}

	return nil
}

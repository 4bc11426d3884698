package harness

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// AdminToken is the admin token of every test cluster.
const AdminToken = "e2e-token-0123456789"

// Cluster is a set of real `meridian serve` processes, three unless a test changes that, and one HTTP backend per
// region. Its methods identify nodes by index.
type Cluster struct {
	T       *testing.T
	Dir     string
	Client  *http.Client // for the nodes' APIs
	Nodes   []*Process
	Regions [3]*Region
	Zone    string
	Loads   map[int]*QueryLoad // by node index, from the latest StartLoad
}

// NewCluster starts the regions' backends and writes the nodes' configuration files. It starts no node. In the
// quick suite, it skips the test.
func NewCluster(t *testing.T) *Cluster {
	t.Helper()
	tier.NotQuick(t)
	return NewQuickCluster(t)
}

// NewQuickCluster is like NewCluster, but for the one test of real nodes that the quick suite runs.
func NewQuickCluster(t *testing.T) *Cluster {
	t.Helper()
	c := &Cluster{T: t, Dir: t.TempDir(), Client: http.DefaultClient, Nodes: make([]*Process, len(TestRegions)), Zone: "example.com"}
	port := ""
	for i, seed := range TestRegions {
		r := &Region{Name: seed.Name, IATA: seed.IATA, ClientSubnet: seed.Client}
		host := LoopbackHost()
		if port == "" {
			_, port, _ = net.SplitHostPort(FreeAddr(t, host))
		}
		r.Addr = net.JoinHostPort(host, port)
		c.Regions[i] = r
		r.Heal(t)
		t.Cleanup(r.stop)
	}

	for i := range c.Nodes {
		p := &Process{Name: TestRegions[i].Name, DNSAddr: FreeAddr(t, "127.0.0.1"), APIAddr: FreeAddr(t, "127.0.0.1"), ClusterAddr: FreeAddr(t, "127.0.0.1")}
		p.DataDir = filepath.Join(c.Dir, p.Name)
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf("join: [%q]", c.Nodes[0].ClusterAddr)
		}

		text := fmt.Sprintf("node: %s\nregion: %s\ndataDir: %s\ndns: {listen: [%q]}\napi: {listen: %q}\ncluster: {listen: %q, %s}\nprobing: {allow: [\"127.0.0.0/8\"]}\n",
			p.Name, p.Name, p.DataDir, p.DNSAddr, p.APIAddr, p.ClusterAddr, how)
		p.ConfigFile = filepath.Join(c.Dir, p.Name+".yaml")
		if err := os.WriteFile(p.ConfigFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Nodes[i] = p
	}
	t.Cleanup(c.KillAll)
	return c
}

// Must fails the test if err is not nil.
func (c *Cluster) Must(err error) {
	c.T.Helper()
	if err != nil {
		c.T.Fatal(err)
	}
}

// Start starts node i, without waiting for it to be ready.
func (c *Cluster) Start(i int) {
	c.T.Helper()
	p := c.Nodes[i]
	file, err := p.Binary, error(nil)
	if file == "" {
		file, err = Binary()
	}
	if err != nil {
		c.T.Fatal(err)
	}

	if p.Log == nil {
		p.CreateLog(c.T, c.Dir)
	}

	p.Cmd = p.NS.Command(file, "serve", "--config", p.ConfigFile)
	if p.DataLimit > 0 {
		p.Cmd = p.NS.Command("sh", "-c", fmt.Sprintf(`ulimit -d %d && exec "$@"`, p.DataLimit>>10), "sh", file, "serve", "--config", p.ConfigFile)
	}

	p.Cmd.Dir = p.WorkDir
	p.Cmd.Env = append(append(os.Environ(), "MERIDIAN_TOKEN="+AdminToken), p.Env...)
	p.Cmd.Stdout, p.Cmd.Stderr = p.Log, p.Log
	if err := p.Cmd.Start(); err != nil {
		c.T.Fatal(err)
	}

	p.Exited = make(chan struct{})
	go func(cmd *exec.Cmd, done chan struct{}) {
		_ = cmd.Wait()
		close(done)
	}(p.Cmd, p.Exited)

	// A test binary that reaches its -timeout runs no cleanups, and would leave the node running.
	if deadline, ok := c.T.Deadline(); ok {
		process := p.Cmd.Process
		timer := time.AfterFunc(time.Until(deadline)-100*time.Millisecond, func() { _ = process.Kill() })
		c.T.Cleanup(func() { timer.Stop() })
	}
}

// KillAll kills the nodes, and prints their logs if the test has failed.
func (c *Cluster) KillAll() {
	for _, p := range c.Nodes {
		p.Kill()
		if !c.T.Failed() || p.Log == nil {
			continue
		}

		log, _ := os.ReadFile(p.Log.Name())
		c.T.Logf("log of %s:\n%s", p.Name, Tail(log, 6000))

		// Some tests make a node exit. In one that has failed anyway, the error prevents a repetition.
		if err := p.checkExit(log); err != nil {
			c.T.Error(err)
		}
	}
}

// StartAndConfigure starts three nodes and loads the demo zone and the default configuration. It waits until all nodes
// steer by it and see every endpoint up.
func (c *Cluster) StartAndConfigure(monitor string, ttl int) {
	c.T.Helper()
	for i := range c.Nodes {
		c.Start(i)
	}

	Eventually(c.T, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig(monitor, ttl)), nil))

	Eventually(c.T, 60*time.Second, "every region's clients get their region at every node", func() error {
		for i := range c.Nodes {
			for _, r := range c.Regions {
				a, err := c.QueryWWW(i, r.ClientSubnet)
				if err != nil {
					return err
				}
				if len(a) != 1 || a[0] != r.Host() {
					return fmt.Errorf("node %d gives %v for %s", i, a, r.Name)
				}
			}
		}

		return nil
	})
	Eventually(c.T, 60*time.Second, "every endpoint is up by the cluster's verdict", c.CheckHealthy)
}

// AwaitLevel waits until the first node is at a feature level or a higher one.
func (c *Cluster) AwaitLevel(level int) {
	c.T.Helper()
	Eventually(c.T, time.Minute, fmt.Sprint("the cluster has feature level ", level), func() error {
		var status struct{ Feature struct{ Level int } }
		err := c.CallAPI(0, http.MethodGet, "/cluster", "", nil, &status)
		if err == nil && status.Feature.Level < level {
			err = fmt.Errorf("it has level %d", status.Feature.Level)
		}
		return err
	})
}

// StartSingleNode starts a cluster of one node, and waits until that node leads.
func StartSingleNode(t *testing.T) *Cluster {
	t.Helper()
	c := NewCluster(t)
	c.Start(0)

	Eventually(t, 60*time.Second, "a node that leads itself", func() error {
		st, err := c.Status(0)
		if err == nil && st.Leader == "" {
			err = fmt.Errorf("no leader")
		}
		return err
	})
	return c
}

package faults

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// faultCluster is a cluster whose nodes each have a network namespace, so that machines can die, lose their disks and
// come back. It does not touch the host's network.
type faultCluster struct {
	*harness.Cluster
	net        network
	clientHost *harness.Namespace // where queries and API calls come from
}

// network is a [harness.LAN] or a [harness.WAN].
type network interface {
	AddHost(name, addr string) *harness.Namespace
	SetCable(name string, connected bool)
}

// newEmptyFaultCluster returns a network with a client machine and no nodes. It leaves the test to the long tier.
// If MERIDIAN_FAULTS is "oceans", the nodes are far apart and lose packets.
func newEmptyFaultCluster(t *testing.T) *faultCluster {
	t.Helper()
	tier.Long(t, "each fault needs a network of its own, and up to minutes")
	if os.Getenv("MERIDIAN_FAULTS") != "oceans" {
		return newFaultClusterOn(t, harness.NewLAN(t))
	}

	wan := harness.NewWAN(t)
	wan.SetPaths(usualOceans)
	return newFaultClusterOn(t, wan)
}

// newFaultClusterOn adds a client machine to a network, and returns a cluster without nodes.
func newFaultClusterOn(t *testing.T, net network) *faultCluster {
	t.Helper()
	f := &faultCluster{Cluster: &harness.Cluster{T: t, Dir: t.TempDir(), Zone: "example.com"}, net: net}
	f.clientHost = f.net.AddHost("clients", "45.33.99.1")
	f.Client = &http.Client{Transport: &http.Transport{DialContext: f.clientHost.DialContext}}
	t.Cleanup(f.KillAll)
	return f
}

// newFaultCluster starts the given number of nodes, waits until all vote, and loads the demo zone. The nodes run
// program, or else the binary under test.
func newFaultCluster(t *testing.T, nodes int, program ...string) *faultCluster {
	t.Helper()
	f := newEmptyFaultCluster(t)
	for i := range nodes {
		how := "bootstrap: true"
		if i > 0 {
			how = fmt.Sprintf("join: [%q]", f.Nodes[0].ClusterAddr)
		}
		f.addMachine(how)
		f.Nodes[i].Binary = strings.Join(program, "")
		f.Start(i)
	}

	harness.Eventually(t, 60*time.Second, "every node votes", func() error { return f.CheckVoters(nodes) })
	f.Must(f.CallAPI(0, http.MethodPut, "/zones/"+f.Zone, "text/dns", harness.DemoZone, nil))
	return f
}

// addMachine adds a machine with a node that is not started yet, and returns its index. clusterSettings goes into the
// cluster section of its configuration.
func (f *faultCluster) addMachine(clusterSettings string) int {
	f.T.Helper()
	i := len(f.Nodes)
	host := fmt.Sprintf("45.33.%d.53", 11+i)
	p := &harness.Process{Name: fmt.Sprintf("ns%d", i+1), DNSAddr: host + ":53", APIAddr: host + ":8080", ClusterAddr: host + ":7300"}
	p.NS = f.net.AddHost(p.Name, host)
	p.DataDir = filepath.Join(f.Dir, p.Name)
	p.ConfigFile = filepath.Join(f.Dir, p.Name+".yaml")
	f.Nodes = append(f.Nodes, p)
	f.writeConfig(i, clusterSettings)
	return i
}

// writeConfig writes node i's configuration file.
func (f *faultCluster) writeConfig(i int, clusterSettings string) {
	f.T.Helper()
	p := f.Nodes[i]
	harness.WriteFile(f.T, p.ConfigFile, fmt.Sprintf("node: %s\ndataDir: %s\ndns: {listen: [%q]}\napi: {listen: %q, insecure: true}\ncluster: {listen: %q, %s}\n",
		p.Name, p.DataDir, p.DNSAddr, p.APIAddr, p.ClusterAddr, clusterSettings))
}

// wipeDisk deletes node i's data directory.
func (f *faultCluster) wipeDisk(i int) {
	f.T.Helper()
	f.Must(os.RemoveAll(f.Nodes[i].DataDir))
}

// setLink brings a machine's network interface up or down. While it is down, packets are dropped silently.
func (f *faultCluster) setLink(i int, on bool) {
	f.T.Helper()
	state := "down"
	if on {
		state = "up"
	}
	f.Nodes[i].NS.MustRun("ip", "link", "set", "eth0", state)
	if on { // the kernel removed the route when the link went down
		f.Nodes[i].NS.MustRun("ip", "route", "replace", "default", "dev", "eth0")
	}
}

// checkReady returns nil if node i's /readyz answers 200.
func (f *faultCluster) checkReady(i int) error {
	res, err := f.Client.Get("http://" + f.Nodes[i].APIAddr + "/readyz")
	if err != nil {
		return err
	}
	defer res.Body.Close()

	text := make([]byte, 1000)
	n, _ := res.Body.Read(text)
	if res.StatusCode != http.StatusOK {
		return &harness.HTTPError{Status: res.StatusCode, Body: string(text[:n])}
	}
	return nil
}

// checkJournalled returns nil if node i's journal has reached the state that it serves. Publishing does not wait for that.
func (f *faultCluster) checkJournalled(i int) error {
	req, err := http.NewRequest(http.MethodGet, "http://"+f.Nodes[i].APIAddr+"/metrics", nil)
	f.Must(err)
	req.Header.Set("Authorization", "Bearer "+harness.AdminToken)

	res, err := f.Client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	metrics, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}

	index := func(name string) (v float64) {
		_, rest, _ := strings.Cut(string(metrics), "\nmeridian_node_"+name+"_index ")
		_, err := fmt.Sscan(rest, &v)
		f.Must(err)
		return v
	}
	if journal, published := index("journal"), index("published"); journal < published {
		return fmt.Errorf("the journal is at %v, and %v is published", journal, published)
	}
	return nil
}

// setBankAddress sets the address of bank.example.com through node i. Clients must never get an earlier address
// afterwards.
func (f *faultCluster) setBankAddress(i int, address string) {
	f.T.Helper()
	f.Must(f.CallAPI(i, http.MethodPut, "/zones/example.com/rrsets/bank.example.com/A", "application/json", fmt.Appendf(nil, `{"ttl":3600,"records":[%q]}`, address), nil))
}

// shortenDistances removes the network's delay and loss until restore is called, for setups that would take hours.
func (f *faultCluster) shortenDistances() (restore func()) {
	wan, ok := f.net.(*harness.WAN)
	if !ok {
		return func() {}
	}
	wan.SetPaths(func(string, string) harness.Path { return harness.Path{} })
	return func() { wan.SetPaths(usualOceans) }
}

// writeMany makes count changes concurrently, spread over the given nodes.
func (f *faultCluster) writeMany(count int, nodes ...int) {
	f.T.Helper()
	defer f.shortenDistances()()

	var all sync.WaitGroup
	failed := make(chan error, 16)
	for w := range 16 {
		all.Go(func() {
			for k := w; k < count; k += 16 {
				name := fmt.Sprintf("w%d.example.com", k%500)
				body := fmt.Appendf(nil, `{"ttl":60,"records":["\"%d\""]}`, k)
				if err := f.CallAPI(nodes[k%len(nodes)], http.MethodPut, "/zones/example.com/rrsets/"+name+"/TXT", "application/json", body, nil); err != nil {
					failed <- err
					return
				}
			}
		})
	}

	all.Wait()
	close(failed)
	for err := range failed {
		f.T.Fatal(err)
	}
}

// bankWatcher continuously queries a node for bank.example.com, and records the distinct answers.
type bankWatcher struct {
	mu    sync.Mutex
	began time.Time
	first map[string]time.Duration // by answer: the time until it first came

	last       time.Time
	longestGap time.Duration // the longest time between two answers
	stop       func()
}

// watchBank starts querying node i 200 times a second.
func (f *faultCluster) watchBank(i int) *bankWatcher {
	f.T.Helper()
	w := &bankWatcher{began: time.Now(), first: map[string]time.Duration{}}
	conn, err := f.clientHost.Dial("udp", f.Nodes[i].DNSAddr)
	f.Must(err)
	over := make(chan struct{})
	var all sync.WaitGroup
	all.Go(func() {
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()

		for {
			select {
			case <-over:
				conn.Close()
				return
			case <-tick.C:
			}
			q, _ := new(dns.Msg).SetQuestion("bank.example.com.", dns.TypeA).Pack()
			_, _ = conn.Write(q) // fails while the node is down
		}
	})

	all.Go(func() { w.receive(conn, over) })
	w.stop = sync.OnceFunc(func() {
		close(over)
		all.Wait()
	})
	f.T.Cleanup(w.stop)
	return w
}

// receive records responses until over is closed.
func (w *bankWatcher) receive(conn net.Conn, over <-chan struct{}) {
	buf := make([]byte, 4096)
	for {
		n, err := conn.Read(buf)
		select {
		case <-over:
			return
		default:
		}

		m := new(dns.Msg)
		if err != nil || m.Unpack(buf[:n]) != nil || m.Truncated { // queued queries are answered in a burst, which is rate-limited
			continue
		}

		answer := dns.RcodeToString[m.Rcode]
		if list := harness.AnswerAddresses(m); len(list) > 0 {
			answer = list[0]
		}

		w.mu.Lock()
		if _, ok := w.first[answer]; !ok {
			w.first[answer] = time.Since(w.began)
		}

		now := time.Now()
		if w.last.IsZero() {
			w.last = now
		} else {
			w.longestGap, w.last = max(w.longestGap, now.Sub(w.last)), now
		}
		w.mu.Unlock()
	}
}

// answers returns the distinct answers so far, each with the time until it first came.
func (w *bankWatcher) answers() map[string]time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	list := map[string]time.Duration{}
	for a, at := range w.first {
		list[a] = at.Round(time.Millisecond)
	}
	return list
}

// awaitAnswer waits for the first answer.
func (w *bankWatcher) awaitAnswer(t *testing.T) {
	t.Helper()
	harness.Eventually(t, 20*time.Second, "it answers", func() error {
		if len(w.answers()) == 0 {
			return errors.New("there is no answer")
		}
		return nil
	})
}

// assertOnly stops the watcher, and fails the test unless the node gave exactly this one answer.
func (w *bankWatcher) assertOnly(t *testing.T, who, answer string) {
	t.Helper()
	w.stop()
	list := w.answers()
	if _, ok := list[answer]; !ok || len(list) != 1 {
		t.Errorf("%s answered %v; only %s is right", who, list, answer)
	}
	t.Logf("%s: the first answer came after %v", who, list[answer])
}

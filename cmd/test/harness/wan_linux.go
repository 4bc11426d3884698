package harness

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Path describes one direction between two hosts of a [WAN].
type Path struct {
	Delay  time.Duration
	Jitter time.Duration // the most that is added to Delay; packets stay in order
	Loss   float64       // the share of packets that are dropped
}

// OceanPath returns the path between two of three regions, which are 80, 150 and 280 ms apart: 0 and 1 are the closest,
// and 0 and 2 the farthest.
func OceanPath(from, to int, loss float64) Path {
	if from == to {
		return Path{}
	}
	roundTrip := map[int]time.Duration{0 + 1: 80, 1 + 2: 150, 0 + 2: 280}[from+to] * time.Millisecond
	return Path{Delay: roundTrip / 2, Jitter: 5 * time.Millisecond, Loss: loss}
}

// WAN is like [LAN], but delays and drops IPv4 packets. They pass through this process, because not every kernel has
// netem. A host gets the packets for its address, and for the rest of its /24 unless another host has them.
type WAN struct {
	t            *testing.T
	running      sync.WaitGroup
	clusterBytes atomic.Int64

	mu     sync.Mutex
	hosts  map[netip.Prefix]*wanHost
	cut    map[string]bool // names of the hosts whose cables are pulled
	path   func(from, to string) Path
	queues map[[2]*wanHost]chan wanPacket
}

// wanHost is a host's name, and the far end of its network device.
type wanHost struct {
	name string
	tun  *os.File
}

// wanPacket is in transit until due.
type wanPacket struct {
	due  time.Time
	data []byte
}

// NewWAN creates a network without hosts, delay or loss.
func NewWAN(t *testing.T) *WAN {
	w := &WAN{t: t, hosts: map[netip.Prefix]*wanHost{}, cut: map[string]bool{}, queues: map[[2]*wanHost]chan wanPacket{}}
	w.SetPaths(func(string, string) Path { return Path{} })
	t.Cleanup(func() { // runs after the hosts' devices are closed
		w.running.Wait()
		for _, queue := range w.queues {
			close(queue)
		}
	})
	return w
}

// SetPaths sets the function that describes the path between two hosts, by their names. It is called for each packet.
func (w *WAN) SetPaths(path func(from, to string) Path) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.path = path
}

// SetCable connects or disconnects a host, without the host noticing.
func (w *WAN) SetCable(name string, connected bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut[name] = !connected
}

// ClusterBytes returns the size of all packets so far to or from port 7300, with their headers.
func (w *WAN) ClusterBytes() int64 { return w.clusterBytes.Load() }

// AddHost adds a host. It skips the test if the kernel has no tun devices.
func (w *WAN) AddHost(name, addr string) *Namespace {
	w.t.Helper()
	n := NewNamespace(w.t, name)
	h := &wanHost{name: name}
	err := n.enter(func() (err error) {
		h.tun, err = openTun("eth0")
		return err
	})
	if err != nil {
		w.t.Skipf("no tun device can be made: %v", err)
	}
	w.t.Cleanup(func() { h.tun.Close() })

	n.AddAddress(addr, "eth0")
	n.MustRun("ip", "link", "set", "eth0", "txqueuelen", "5000", "up")
	n.MustRun("ip", "route", "add", "default", "dev", "eth0", "congctl", "cubic") // the default of most distributions

	w.mu.Lock()
	defer w.mu.Unlock()
	w.hosts[netip.MustParsePrefix(addr+"/32")] = h
	w.hosts[netip.MustParsePrefix(addr+"/24").Masked()] = h
	w.running.Go(func() { w.relay(h) })
	return n
}

// AddNetwork connects a /24 or /32 of the test's own namespace like a host, through a device with the given name. The test
// must run in a [Namespace].
func (w *WAN) AddNetwork(name, prefix string) {
	w.t.Helper()
	tun, err := openTun(name)
	if err != nil {
		w.t.Skipf("no tun device can be made: %v", err)
	}
	w.t.Cleanup(func() { tun.Close() })

	w.mu.Lock()
	defer w.mu.Unlock()

	table := strconv.Itoa(1000 + len(w.hosts))
	for _, args := range [][]string{
		{"link", "set", name, "txqueuelen", "5000", "up"},
		{"route", "add", "default", "dev", name, "congctl", "cubic", "table", table},
		{"rule", "add", "from", prefix, "table", table},
	} {
		if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
			w.t.Fatalf("ip %v: %v\n%s", args, err, out)
		}
	}

	h := &wanHost{name: name, tun: tun}
	w.hosts[netip.MustParsePrefix(prefix)] = h
	w.running.Go(func() { w.relay(h) })
}

// openTun creates a tun device in the current network namespace.
func openTun(name string) (*os.File, error) {
	req, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	req.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)

	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, req); err != nil {
		unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

// relay forwards a host's packets until its device is closed.
func (w *WAN) relay(from *wanHost) {
	const headers = 24 // IPv4 without options, and both ports
	buf := make([]byte, 1<<16)
	for {
		n, err := from.tun.Read(buf)
		if err != nil {
			return
		}
		if n < headers || buf[0]>>4 != 4 {
			continue
		}

		if binary.BigEndian.Uint16(buf[20:]) == 7300 || binary.BigEndian.Uint16(buf[22:]) == 7300 {
			w.clusterBytes.Add(int64(n))
		}
		w.forward(from, netip.AddrFrom4([4]byte(buf[16:])), buf[:n])
	}
}

// forward queues a packet for the host that has addr, or drops it.
func (w *WAN) forward(from *wanHost, addr netip.Addr, data []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()

	to := w.hosts[netip.PrefixFrom(addr, 32)]
	if to == nil {
		to = w.hosts[netip.PrefixFrom(addr, 24).Masked()]
	}
	if to == nil || to == from || w.cut[from.name] || w.cut[to.name] {
		return
	}

	path := w.path(from.name, to.name)
	if rand.Float64() < path.Loss {
		return
	}

	key := [2]*wanHost{from, to}
	if w.queues[key] == nil {
		w.queues[key] = make(chan wanPacket, 8192)
		go to.receive(w.queues[key])
	}

	select {
	case w.queues[key] <- wanPacket{time.Now().Add(path.Delay + rand.N(path.Jitter+1)), bytes.Clone(data)}:
	default: // a router would drop it too
	}
}

// receive gives the host each packet of a queue when it is due.
func (h *wanHost) receive(queue <-chan wanPacket) {
	for p := range queue {
		time.Sleep(time.Until(p.due))
		_, _ = h.tun.Write(p.data) // fails while the device is down
	}
}

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// wwwQuery returns a query for www.example.com A with the given EDNS client subnet.
func wwwQuery(client string) *dns.Msg {
	q := new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA)
	q.RecursionDesired = false
	q.SetEdns0(1232, false)
	ip, prefix, _ := net.ParseCIDR(client)
	bits, _ := prefix.Mask.Size()
	q.IsEdns0().Option = append(q.IsEdns0().Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: uint8(bits), Address: ip.To4()})
	return q
}

// answerAddresses returns the addresses of the A records in the answer section.
func answerAddresses(m *dns.Msg) []string {
	var list []string
	for _, rr := range m.Answer {
		if a, ok := rr.(*dns.A); ok {
			list = append(list, a.A.String())
		}
	}
	return list
}

// queryWWW queries node i once for www.example.com on behalf of a client subnet, and returns the addresses.
func (c *cluster) queryWWW(i int, client string) ([]string, error) {
	a, _, err := (&dns.Client{Timeout: 2 * time.Second}).Exchange(wwwQuery(client), c.nodes[i].dnsAddr)
	if err != nil {
		return nil, err
	}
	if a.Rcode != dns.RcodeSuccess {
		return nil, fmt.Errorf("rcode %s", dns.RcodeToString[a.Rcode])
	}
	return answerAddresses(a), nil
}

// queryLoad sends 200 queries a second to one node, without retries, and counts the outcomes.
type queryLoad struct {
	node                       string
	mu                         sync.Mutex
	sent                       map[uint16]time.Time
	lost, empty, failed, total int
	last                       map[string]time.Time // when each address last appeared in an answer
	errs                       []error
}

// newQueryLoad returns an idle load for the named node.
func newQueryLoad(node string) *queryLoad {
	return &queryLoad{node: node, sent: map[uint16]time.Time{}, last: map[string]time.Time{}}
}

// startLoad queries the given nodes until stop is called. It returns once every node has answered with every region.
// stop waits up to two seconds for outstanding queries, then returns the counts by node index.
func (c *cluster) startLoad(nodes ...int) (stop func() map[int]*queryLoad) {
	c.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	loads := map[int]*queryLoad{}
	c.loads = loads
	var running sync.WaitGroup
	for _, i := range nodes {
		a := newQueryLoad(c.nodes[i].name)
		loads[i] = a
		conn, err := net.Dial("udp", c.nodes[i].dnsAddr)
		c.must(err)
		running.Go(func() { a.run(ctx, conn, c.regions) })
	}
	eventually(c.t, 30*time.Second, "every region is answered", func() error {
		for _, a := range loads {
			for _, r := range c.regions {
				if a.lastSeen(r.host()).IsZero() {
					return fmt.Errorf("%s does not answer %s", a.node, r.name)
				}
			}
		}
		return nil
	})
	var once sync.Once
	stop = func() map[int]*queryLoad {
		once.Do(func() { cancel(); running.Wait() })
		return loads
	}
	c.t.Cleanup(func() { stop() })
	return stop
}

// run sends queries on conn for the regions' client subnets in turn until ctx is done, and then closes conn.
func (l *queryLoad) run(ctx context.Context, conn net.Conn, regions [3]*region) {
	var packed [3][]byte
	for i, r := range regions {
		packed[i], _ = wwwQuery(r.clientSubnet).Pack()
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		l.receive(conn)
	}()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for id := uint16(0); ; id++ {
		select {
		case <-ctx.Done():
			_ = conn.SetReadDeadline(time.Now().Add(2 * time.Second))
			l.mu.Lock()
			waiting := len(l.sent)
			l.mu.Unlock()
			if waiting == 0 {
				_ = conn.SetReadDeadline(time.Now())
			}
			<-done
			conn.Close()
			l.mu.Lock()
			l.lost += len(l.sent)
			l.mu.Unlock()
			return
		case <-tick.C:
		}
		p := packed[int(id)%len(packed)]
		p[0], p[1] = byte(id>>8), byte(id)
		l.mu.Lock()
		if _, still := l.sent[id]; still {
			l.lost++ // unanswered since the IDs last wrapped around
		}
		l.sent[id] = time.Now()
		l.total++
		l.mu.Unlock()
		if _, err := conn.Write(p); err != nil {
			l.recordError(err)
		}
	}
}

// recordError keeps the first five errors.
func (l *queryLoad) recordError(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.errs) < 5 {
		l.errs = append(l.errs, err)
	}
}

// receive counts responses until conn is closed or its deadline passes.
func (l *queryLoad) receive(conn net.Conn) {
	buf := make([]byte, 4096)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			var timeout net.Error
			if errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, net.ErrClosed) {
				return
			}
			l.recordError(err)
			continue
		}
		var m dns.Msg
		if err := m.Unpack(buf[:n]); err != nil {
			l.recordError(err)
			continue
		}
		now := time.Now()
		l.mu.Lock()
		delete(l.sent, m.Id)
		list := answerAddresses(&m)
		switch {
		case m.Rcode != dns.RcodeSuccess:
			l.failed++
		case len(list) == 0:
			l.empty++
		}
		for _, addr := range list {
			l.last[addr] = now
		}
		l.mu.Unlock()
	}
}

// lastSeen returns when addr last appeared in an answer, or the zero time.
func (l *queryLoad) lastSeen(addr string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last[addr]
}

// assertNoFailedQueries fails the test if any query was lost, or was answered with an error or without an address.
func assertNoFailedQueries(t *testing.T, loads map[int]*queryLoad) {
	t.Helper()
	for _, a := range loads {
		if a.lost+a.empty+a.failed > 0 || a.total == 0 || len(a.errs) > 0 {
			t.Errorf("%s: of %d questions %d were lost, %d answered empty, %d with an error; %v", a.node, a.total, a.lost, a.empty, a.failed, a.errs)
		}
	}
}

// awaitDeparture waits until no node has answered with addr for the quiet period, and returns the time of the last such
// answer.
func awaitDeparture(t *testing.T, loads map[int]*queryLoad, addr string, quiet, limit time.Duration) time.Time {
	t.Helper()
	var last time.Time
	eventually(t, limit, addr+" leaves every answer", func() error {
		last = time.Time{}
		for _, a := range loads {
			s := a.lastSeen(addr)
			if s.IsZero() {
				return fmt.Errorf("%s has not answered it even once", a.node)
			}
			if s.After(last) {
				last = s
			}
		}
		if time.Since(last) < quiet {
			return errors.New("it is still answered")
		}
		return nil
	})
	return last
}

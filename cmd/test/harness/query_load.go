package harness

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

// QueryLoad sends 200 queries a second to one node, without retries, and counts the outcomes.
type QueryLoad struct {
	Node                       string
	mu                         sync.Mutex
	sent                       map[uint16]time.Time
	Lost, Empty, Failed, Total int
	last                       map[string]time.Time // when each address last appeared in an answer
	errs                       []error
}

// NewQueryLoad returns an idle load for the named node.
func NewQueryLoad(node string) *QueryLoad {
	return &QueryLoad{Node: node, sent: map[uint16]time.Time{}, last: map[string]time.Time{}}
}

// StartLoad queries the given nodes until stop is called. It returns once every node has answered with every region.
// stop waits up to two seconds for outstanding queries, then returns the counts by node index.
func (c *Cluster) StartLoad(nodes ...int) (stop func() map[int]*QueryLoad) {
	c.T.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	loads := map[int]*QueryLoad{}
	c.Loads = loads

	var running sync.WaitGroup
	for _, i := range nodes {
		a := NewQueryLoad(c.Nodes[i].Name)
		loads[i] = a
		conn, err := net.Dial("udp", c.Nodes[i].DNSAddr)
		c.Must(err)
		running.Go(func() { a.Run(ctx, conn, c.Regions) })
	}

	Eventually(c.T, 30*time.Second, "every region is answered", func() error {
		for _, a := range loads {
			for _, r := range c.Regions {
				if a.LastSeen(r.Host()).IsZero() {
					return fmt.Errorf("%s does not answer %s", a.Node, r.Name)
				}
			}
		}
		return nil
	})

	var once sync.Once
	stop = func() map[int]*QueryLoad {
		once.Do(func() {
			cancel()
			running.Wait()
		})
		return loads
	}

	c.T.Cleanup(func() { stop() })
	return stop
}

// Run sends queries on conn for the regions' client subnets in turn until ctx is done, and then closes conn.
func (l *QueryLoad) Run(ctx context.Context, conn net.Conn, regions [3]*Region) {
	var packed [3][]byte
	for i, r := range regions {
		packed[i], _ = WWWQuery(r.ClientSubnet).Pack()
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
			l.Lost += len(l.sent)
			l.mu.Unlock()
			return
		case <-tick.C:
		}

		p := packed[int(id)%len(packed)]
		p[0], p[1] = byte(id>>8), byte(id)

		l.mu.Lock()
		if _, still := l.sent[id]; still {
			l.Lost++ // unanswered since the IDs last wrapped around
		}

		l.sent[id] = time.Now()
		l.Total++
		l.mu.Unlock()

		if _, err := conn.Write(p); err != nil {
			l.recordError(err)
		}
	}
}

// recordError keeps the first five errors.
func (l *QueryLoad) recordError(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.errs) < 5 {
		l.errs = append(l.errs, err)
	}
}

// receive counts responses until conn is closed or its deadline passes.
func (l *QueryLoad) receive(conn net.Conn) {
	buf := make([]byte, 4096)
	for {
		n, err := conn.Read(buf)
		if err != nil {
			var timeout net.Error
			if (errors.As(err, &timeout) && timeout.Timeout()) || errors.Is(err, net.ErrClosed) {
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
		list := AnswerAddresses(&m)
		switch {
		case m.Rcode != dns.RcodeSuccess:
			l.Failed++
		case len(list) == 0:
			l.Empty++
		}

		for _, addr := range list {
			l.last[addr] = now
		}
		l.mu.Unlock()
	}
}

// LastSeen returns when addr last appeared in an answer, or the zero time.
func (l *QueryLoad) LastSeen(addr string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.last[addr]
}

// AssertNoFailedQueries fails the test if any query was lost, or was answered with an error or without an address.
func AssertNoFailedQueries(t *testing.T, loads map[int]*QueryLoad) {
	t.Helper()
	for _, a := range loads {
		if a.Lost+a.Empty+a.Failed > 0 || a.Total == 0 || len(a.errs) > 0 {
			t.Errorf("%s: of %d questions %d were lost, %d answered empty, %d with an error; %v", a.Node, a.Total, a.Lost, a.Empty, a.Failed, a.errs)
		}
	}
}

// AwaitDeparture waits until no node has answered with addr for the quiet period, and returns the time of the last such
// answer.
func AwaitDeparture(t *testing.T, loads map[int]*QueryLoad, addr string, quiet, limit time.Duration) time.Time {
	t.Helper()
	var last time.Time
	Eventually(t, limit, addr+" leaves every answer", func() error {
		last = time.Time{}
		for _, a := range loads {
			s := a.LastSeen(addr)
			if s.IsZero() {
				return fmt.Errorf("%s has not answered it even once", a.Node)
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

package bench

import (
	"bytes"
	"cmp"
	be "encoding/binary"
	"fmt"
	"net/netip"
	"runtime"
	"runtime/debug"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// benchQuery is a packed query and its expected answer. Its DNS ID is its index in the list of queries.
type benchQuery struct {
	packet  []byte
	rcode   byte
	address []byte // of the answer's last record; nil for a negative answer
	other   []byte // an equally correct address
	alias   bool   // the answer starts with a CNAME, and may end there
	signed  bool   // the answer has an RRSIG record, or the denial has a signed SOA and proof
}

// loadGenerator queries a server as fast as it answers, or at a fixed rate. It uses sendmmsg and recvmmsg on a single
// thread, because common load generators spend more time on a query than the servers do.
type loadGenerator struct {
	queries []benchQuery
	sockets []*loadSocket
}

const (
	batchSize   = 32
	loadSockets = 8
	maxInFlight = 4 * batchSize // per socket
)

// mmsghdr is the kernel's struct of that name, for sendmmsg and recvmmsg.
type mmsghdr struct {
	header unix.Msghdr
	length uint32
}

// loadSocket is one UDP socket of a loadGenerator, with its buffers.
type loadSocket struct {
	fd         int
	next       int
	inFlight   int
	progress   time.Time
	sentAt     []int64 // by query ID, in Unix nanoseconds
	out, in    [batchSize]mmsghdr
	outVec     [batchSize]unix.Iovec
	inVec      [batchSize]unix.Iovec
	answers    [batchSize][1500]byte
	timestamps [batchSize]receiveTimestamp
}

// receiveTimestamp is the control message with the kernel's receive time of a packet.
type receiveTimestamp struct {
	_  unix.Cmsghdr
	at unix.Timespec
}

// loadResult is the outcome of one run of a loadGenerator.
type loadResult struct {
	answered, lost int
	took           time.Duration
	wrong          error   // the first wrong answer
	latencies      []int64 // from sending each query to its answer, in ns, sorted; empty at full speed
}

func newLoadGenerator(addr string, questions []benchQuery) (*loadGenerator, error) {
	b := &loadGenerator{queries: questions}
	to, err := netip.ParseAddrPort(addr)
	if err != nil {
		return nil, err
	}

	for i := range loadSockets {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0) // not package net, where each packet would wake Go's poller
		if err != nil {
			return nil, err
		}

		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUF, 4<<20)
		if err := unix.Connect(fd, &unix.SockaddrInet4{Port: int(to.Port()), Addr: to.Addr().As4()}); err != nil {
			unix.Close(fd)
			return nil, err
		}

		s := &loadSocket{fd: fd, next: i * len(questions) / loadSockets, sentAt: make([]int64, len(questions))}
		for j := range batchSize {
			s.out[j].header.Iov, s.in[j].header.Iov = &s.outVec[j], &s.inVec[j]
			s.out[j].header.SetIovlen(1)
			s.in[j].header.SetIovlen(1)
			s.inVec[j].Base = &s.answers[j][0]
			s.inVec[j].SetLen(len(s.answers[j]))
		}
		b.sockets = append(b.sockets, s)
	}

	return b, nil
}

func (g *loadGenerator) close() {
	for _, s := range g.sockets {
		unix.Close(s.fd)
	}
}

// run sends rate queries a second for the given length of time. With a rate of 0 it sends as fast as the server
// answers. It keeps one processor busy.
func (g *loadGenerator) run(length time.Duration, rate float64) (r loadResult) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	// A collection or a page fault in the client would count as the server's latency.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))

	r.latencies = slices.Repeat([]int64{1}, int(1.1*rate*length.Seconds()))[:0]
	began := time.Now()
	end := began.Add(length)
	sent := 0
	draining := false

	for _, s := range g.sockets {
		s.inFlight = 0
		s.progress = began
		if rate > 0 {
			r.wrong = cmp.Or(r.wrong, unix.SetsockoptInt(s.fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS, 1))
		}
	}

	for now := began; ; now = time.Now() {
		draining = now.After(end)
		if draining && (g.inFlight() == 0 || now.After(end.Add(100*time.Millisecond))) {
			break
		}

		for _, s := range g.sockets {
			g.receive(s, now, rate > 0, &r)
			if draining {
				continue
			}

			if rate == 0 {
				if s.inFlight <= maxInFlight-batchSize {
					g.send(s, batchSize, now)
				} else if now.Sub(s.progress) > 100*time.Millisecond { // the outstanding queries were dropped
					r.lost += s.inFlight
					s.inFlight = 0
				}
				continue
			}

			now = time.Now()
			scheduled := int(now.Sub(began).Seconds() * rate)
			sent = max(sent, scheduled-batchSize) // catching up after a client pause would flood the server
			if scheduled > sent {
				sent += g.send(s, scheduled-sent, now)
			}
		}
	}

	r.lost += g.inFlight()
	r.took = min(time.Since(began), length)
	slices.Sort(r.latencies)
	return r
}

// inFlight returns the number of unanswered queries.
func (g *loadGenerator) inFlight() (n int) {
	for _, s := range g.sockets {
		n += s.inFlight
	}
	return n
}

// send sends the next n queries and returns how many were sent. At a fixed rate the generator never waits for the
// server, so a late query is the client's fault, and latency counts from now.
func (g *loadGenerator) send(s *loadSocket, n int, now time.Time) int {
	for i := range n {
		at := (s.next + i) % len(g.queries)
		q := &g.queries[at]
		s.outVec[i].Base = &q.packet[0]
		s.outVec[i].SetLen(len(q.packet))
		s.sentAt[at] = now.UnixNano()
	}

	done, _, errno := unix.RawSyscall6(unix.SYS_SENDMMSG, uintptr(s.fd), uintptr(unsafe.Pointer(&s.out[0])), uintptr(n), unix.MSG_DONTWAIT, 0, 0)
	if errno != 0 {
		return 0
	}

	s.next = (s.next + int(done)) % len(g.queries)
	s.inFlight += int(done)
	return int(done)
}

// receive reads and checks the pending answers. If timed, latency ends at the kernel's receive time, however late the
// client reads the answer.
func (g *loadGenerator) receive(s *loadSocket, now time.Time, timed bool, r *loadResult) {
	for i := 0; timed && i < batchSize; i++ {
		s.in[i].header.Control = (*byte)(unsafe.Pointer(&s.timestamps[i]))
		s.in[i].header.SetControllen(int(unsafe.Sizeof(s.timestamps[i])))
	}

	done, _, errno := unix.RawSyscall6(unix.SYS_RECVMMSG, uintptr(s.fd), uintptr(unsafe.Pointer(&s.in[0])), batchSize, unix.MSG_DONTWAIT, 0, 0)
	if errno != 0 || done == 0 {
		return
	}

	s.progress = now
	for i := range int(done) {
		answer := s.answers[i][:s.in[i].length]
		at := int(be.BigEndian.Uint16(answer))
		if at >= len(g.queries) {
			r.wrong = fmt.Errorf("an answer to nothing: %x", answer)
			continue
		}
		if err := g.queries[at].check(answer); err != nil && r.wrong == nil {
			r.wrong = err
		}
		if timed {
			r.latencies = append(r.latencies, s.timestamps[i].at.Nano()-s.sentAt[at])
		}
	}

	s.inFlight = max(0, s.inFlight-int(done))
	r.answered += int(done)
}

// check returns an error unless answer is the expected one. It skips owner names, compressed or not.
func (q *benchQuery) check(answer []byte) error {
	wrong := func() error {
		return fmt.Errorf("the answer to %x is %x, not %v with code %d", q.packet, answer, q.address, q.rcode)
	}
	if len(answer) < 12 || answer[3]&0xf != q.rcode || answer[2]&2 != 0 {
		return wrong()
	}

	records := int(be.BigEndian.Uint16(answer[6:]))
	if q.address == nil {
		if records != 0 || (q.signed && be.BigEndian.Uint16(answer[8:]) < 4) {
			return wrong()
		}
		return nil
	}

	at := 12
	for at < len(answer) && answer[at] != 0 {
		at += 1 + int(answer[at])
	}

	at += 5
	var data []byte
	alias, signed := false, false
	for range records {
		for at < len(answer) && answer[at] != 0 && answer[at] < 0xc0 {
			at += 1 + int(answer[at])
		}

		if at < len(answer) && answer[at] >= 0xc0 {
			at++
		}

		at++
		if at+10 > len(answer) {
			return wrong()
		}

		typ := answer[at+1]
		n := int(be.BigEndian.Uint16(answer[at+8:]))
		at += 10 + n
		if at > len(answer) {
			return wrong()
		}

		if typ == 46 {
			signed = true
		} else {
			data, alias = answer[at-n:at], typ == 5
		}
	}

	if signed != q.signed || (!bytes.Equal(data, q.address) && (q.other == nil || !bytes.Equal(data, q.other)) && !(alias && q.alias)) {
		return wrong()
	}
	return nil
}

// percentile returns the given quantile, from 0 to 1, of a sorted list of nanoseconds.
func percentile(list []int64, quantile float64) time.Duration {
	if len(list) == 0 {
		return 0
	}
	return time.Duration(list[min(len(list)-1, int(float64(len(list))*quantile))])
}

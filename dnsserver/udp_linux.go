package dnsserver

import (
	"net"
	"net/netip"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

const (
	// batch is how many packets one system call takes or sends.
	batch = answer.AheadMost
	// lead is how many answers ahead signatures are prefetched.
	lead = 3
	// maxQuery is the largest UDP query that is read whole. What is cut off
	// there is malformed.
	maxQuery = 4096
	// maxControl is room for one IP_PKTINFO or IPV6_PKTINFO.
	maxControl = 64
	// receivePause is how long a worker waits after an error that is not the end of its socket.
	receivePause = 10 * time.Millisecond
)

// mmsghdr is the kernel's struct mmsghdr: a message, and how many octets it has.
type mmsghdr struct {
	header unix.Msghdr
	length uint32
}

// udpBatch is the memory of a worker: the kernel reads and writes it directly.
// All pointers between its parts are set once.
type udpBatch struct {
	in, out   [batch]mmsghdr
	inVec     [batch]unix.Iovec
	outVec    [batch]unix.Iovec
	from      [batch]unix.RawSockaddrInet6 // the larger of the two families
	control   [batch][maxControl]byte
	query     [batch][maxQuery + 64]byte // apart by no power of 2, so that they do not push each other out of the processor's cache
	response  [batch][wire.Slack + 1536]byte
	asked     [batch]int // which query an element of out answers
	shortened [batch]bool
}

// udpWorker serves one socket.
type udpWorker struct {
	worker
	waiter
	slot     *slot
	counters *counters
	forgiven int64 // the beat after which this process stood still, once that is over for this socket
	view     *View
	b        *udpBatch
	ahead    answer.Ahead
	control  int // room for control messages; 0 if the socket has one address
	looked   int // ahead at so many queries

	received, sent, toSend int
}

// serveUDP answers what comes in at a socket until it is closed.
func (s *Server) serveUDP(socket *UDPSocket) {
	w, err := s.newUDPWorker(socket)
	if err != nil {
		return // closed already
	}
	defer s.views.part(w.slot)
	runtime.LockOSThread() // for good: the thread ends with the worker
	priority := raisePriority()
	if !priority.allowed && !s.priorityLogged.Swap(true) {
		s.log.Info("DNS threads run at normal priority; for steadier latency, raise the nice limit (LimitNICE=-10) and restart")
	}
	for w.turn() {
		priority.follow(w.received == batch, w.now)
	}
}

func (s *Server) newUDPWorker(socket *UDPSocket) (*udpWorker, error) {
	if socket.closed.Load() {
		return nil, net.ErrClosed
	}
	b := new(udpBatch)
	w := &udpWorker{worker: *s.newWorker(udp), waiter: waiter{socket: socket}, slot: s.views.join(), counters: s.metrics.newUDPCounters(), b: b}
	if socket.LocalAddr().(*net.UDPAddr).IP.IsUnspecified() {
		w.control = maxControl
	}
	for i := range batch {
		b.inVec[i].Base = &b.query[i][0]
		b.inVec[i].SetLen(maxQuery)
		b.in[i].header.Iov = &b.inVec[i]
		b.in[i].header.SetIovlen(1)
		b.in[i].header.Name = (*byte)(unsafe.Pointer(&b.from[i]))
		if w.control > 0 {
			b.in[i].header.Control = &b.control[i][0]
		}
		b.out[i].header.Iov = &b.outVec[i]
		b.out[i].header.SetIovlen(1)
	}
	w.makeRoom(batch)
	return w, nil
}

// makeRoom sets the lengths of the first n messages, which the kernel writes over when it fills them.
func (w *udpWorker) makeRoom(n int) {
	for i := range n {
		w.b.in[i].header.Namelen = unix.SizeofSockaddrInet6
		w.b.in[i].header.SetControllen(w.control)
	}
}

// turn takes in a batch, answers it and sends the answers. It is false when reading has ended.
func (w *udpWorker) turn() bool {
	w.makeRoom(w.received)
	if !w.receive() {
		return false
	}
	w.look()
	if w.stale() {
		return true
	}
	w.view = w.server.views.enter(w.slot)
	w.toSend, w.sent = 0, 0
	w.looked = 0
	w.lookAhead()
	for i := range w.received {
		if i+lead < w.looked {
			w.ahead.Soon(i+lead, w.responder.Signatures)
		}
		w.answer(i, 0)
	}
	w.send()
	w.ahead.Release(w.received)
	w.server.views.leave(w.slot)
	w.counters.take(&w.tally)
	return true
}

// lookAhead looks at what came in. Should it meet a bug, the rest is looked at one by one, and only one response is lost.
func (w *udpWorker) lookAhead() {
	defer func() {
		if cause := recover(); cause != nil {
			w.server.logPanic(cause)
		}
	}()
	for ; w.looked < w.received; w.looked++ {
		w.ahead.Look(w.view, w.looked, w.b.query[w.looked][:w.b.in[w.looked].length])
	}
	w.ahead.Reach(w.view, w.received, w.responder.Signatures, func(i int) (netip.Addr, uint64) {
		return client(&w.b.from[i]), w.random.Uint64()
	})
}

// stale says whether what came in has waited while this process stood still, and then counts it as dropped. It ends with
// the queue, so that no query is lost to a beat that does not come.
func (w *udpWorker) stale() bool {
	beat := w.server.pulse.Load()
	if w.now-beat <= int64(staleAfter) || beat == w.forgiven {
		return false
	}
	if w.received < batch {
		w.forgiven = beat
	}
	w.tally.queries += uint64(w.received)
	w.tally.stale += uint64(w.received)
	w.counters.take(&w.tally)
	return true
}

// answer puts the response to a query in line for sending.
func (w *udpWorker) answer(i int, maxUDP uint16) {
	b, j := w.b, w.toSend
	in := &b.in[i]
	from := client(&b.from[i])
	w.request.MaxUDP, w.request.Asked = maxUDP, nil
	if i < w.looked {
		w.request.Asked = &w.ahead.Asked[i]
	}
	out := w.respond(w.view, b.response[j][:0], b.query[i][:in.length], from)
	if len(out) == 0 {
		if w.handing.pending {
			w.handOffUDP(w.replier(i))
		}
		return
	}
	b.asked[j], b.shortened[j] = i, false
	b.outVec[j].Base = &out[0]
	b.outVec[j].SetLen(len(out))
	h := &b.out[j].header
	h.Name, h.Namelen = in.header.Name, in.header.Namelen
	h.Control = nil
	h.SetControllen(0)
	if n := int(in.header.Controllen); w.control > 0 && n > 0 {
		replyFrom(b.control[i][:n])
		h.Control = &b.control[i][0]
		h.SetControllen(n)
	}
	w.toSend++
}

// client is the address of a query's sender.
func client(from *unix.RawSockaddrInet6) netip.Addr {
	if from.Family == unix.AF_INET {
		return netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(from)).Addr)
	}
	return netip.AddrFrom16(from.Addr)
}

// replyFrom turns the control message of a query, which says at what address
// it came in, into one that sends the response from there (D-54). The interface is left
// to routing, except for link-local addresses, which mean nothing without.
func replyFrom(control []byte) {
	if len(control) < unix.SizeofCmsghdr {
		return
	}
	h := (*unix.Cmsghdr)(unsafe.Pointer(&control[0]))
	switch data := control[unix.CmsgLen(0):]; {
	case h.Level == unix.IPPROTO_IP && h.Type == unix.IP_PKTINFO && len(data) >= unix.SizeofInet4Pktinfo:
		(*unix.Inet4Pktinfo)(unsafe.Pointer(&data[0])).Ifindex = 0
	case h.Level == unix.IPPROTO_IPV6 && h.Type == unix.IPV6_PKTINFO && len(data) >= unix.SizeofInet6Pktinfo:
		info := (*unix.Inet6Pktinfo)(unsafe.Pointer(&data[0]))
		if info.Addr[0] != 0xfe || info.Addr[1]&0xc0 != 0x80 {
			info.Ifindex = 0
		}
	}
}

// call is a system call that Go is not told of. A batch takes longer than a call may keep its processor otherwise:
// that would be a switch of threads or two for each.
func (w *udpWorker) call(trap uintptr, from *mmsghdr, n int, flags uintptr) (int, syscall.Errno) {
	done, _, errno := unix.RawSyscall6(trap, uintptr(w.socket.fd), uintptr(unsafe.Pointer(from)), uintptr(n), flags, 0, 0)
	return int(done), errno
}

// receive takes what has come in, and waits for something. It is false when reading has ended.
func (w *udpWorker) receive() bool {
	for !w.socket.ended.Load() {
		n, errno := w.call(unix.SYS_RECVMMSG, &w.b.in[0], batch, unix.MSG_WAITFORONE)
		switch errno {
		case 0:
			w.received = n
			return true
		case unix.EINTR:
		case unix.EAGAIN:
			if !w.toRead() {
				return false
			}
		default:
			time.Sleep(receivePause)
		}
	}
	return false
}

// send sends what is in line.
func (w *udpWorker) send() {
	for w.sent < w.toSend {
		n, errno := w.call(unix.SYS_SENDMMSG, &w.b.out[w.sent], w.toSend-w.sent, unix.MSG_DONTWAIT)
		switch errno {
		case 0:
			w.sent += n
		case unix.EINTR:
		case unix.EAGAIN:
			w.waiter.toSend()
		case unix.EMSGSIZE:
			w.shorten()
		default:
			w.tally.unsent++
			w.sent++
		}
	}
}

// shorten answers again, with TC, what was too large for the path (RFC 9715 R4).
func (w *udpWorker) shorten() {
	j, end := w.sent, w.toSend
	if w.b.shortened[j] {
		w.tally.unsent++
		w.sent++
		return
	}
	counted := w.tally // it came in once, and is counted already
	w.toSend = j
	w.answer(w.b.asked[j], wire.MinUDP)
	w.toSend, w.b.shortened[j], w.tally = end, true, counted
}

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
	// batchSize is the most packets that one system call receives or sends.
	batch = answer.AheadMost
	// prefetchDistance is how many answers ahead signatures are prefetched.
	lead = 3
	// maxQuery is the largest UDP query that is read in full. A longer one is cut short, and so is malformed.
	maxQuery = 4096
	// maxControl is the buffer size for one IP_PKTINFO or IPV6_PKTINFO control message.
	maxControl = 64
	// receiveBackoff is how long a worker pauses after an unexpected receive error.
	receivePause = 10 * time.Millisecond
)

// mmsghdr is the kernel's struct mmsghdr: a message header and the message's length in bytes.
type mmsghdr struct {
	header unix.Msghdr
	length uint32
}

// udpBatch holds a worker's buffers for recvmmsg and sendmmsg, which the kernel reads and writes directly. The pointers
// between its parts are set once.
type udpBatch struct {
	in, out   [batch]mmsghdr
	inVec     [batch]unix.Iovec
	outVec    [batch]unix.Iovec
	from      [batch]unix.RawSockaddrInet6 // large enough for both families
	control   [batch][maxControl]byte
	query     [batch][maxQuery + 64]byte // the stride is not a power of two, to avoid CPU cache conflicts
	response  [batch][wire.Slack + 1536]byte
	asked     [batch]int // the query that each element of out answers
	shortened [batch]bool
}

// udpWorker serves one UDP socket in batches.
type udpWorker struct {
	worker
	waiter
	slot     *slot
	counters *counters
	forgiven int64 // the heartbeat before the last stall whose backlog was drained
	view     *View
	b        *udpBatch
	ahead    answer.Ahead
	control  int // 0 unless the socket has a wildcard address
	looked   int // queries of this batch that were added to batch

	received, sent, toSend int
}

// serveUDP answers the queries on a socket until reading stops.
func (s *Server) serveUDP(socket *UDPSocket) {
	w, err := s.newUDPWorker(socket)
	if err != nil {
		return // already closed
	}
	defer s.views.part(w.slot)
	runtime.LockOSThread() // never unlocked: the thread ends with the worker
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

// resetHeaders restores the address and control lengths of the first n messages, which the kernel overwrites on
// receive.
func (w *udpWorker) makeRoom(n int) {
	for i := range n {
		w.b.in[i].header.Namelen = unix.SizeofSockaddrInet6
		w.b.in[i].header.SetControllen(w.control)
	}
}

// serveBatch receives a batch of queries, answers them and sends the responses. It returns false once reading has
// stopped.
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

// lookUpBatch parses and looks up all received queries together. If that panics, the remaining queries are looked up
// one by one, so that at most one response is lost.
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

// dropIfStale reports whether the batch queued up during a stall of the process, and if so counts it as dropped.
// Dropping stops once the queue is empty, so that a late heartbeat cannot cause fresh queries to be lost.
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

// queueResponse answers query i and queues the response for sending. A nonzero maxUDP further limits its size.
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

// sourceAddr returns the IP address in a query's source socket address.
func client(from *unix.RawSockaddrInet6) netip.Addr {
	if from.Family == unix.AF_INET {
		return netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(from)).Addr)
	}
	return netip.AddrFrom16(from.Addr)
}

// setReplySource converts a query's control message, which holds its destination address, into one that sends the
// response from that address (D-54). It leaves the interface to routing, except for link-local addresses, which need
// one.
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

// rawSyscall calls recvmmsg or sendmmsg without notifying Go's scheduler. A batch takes longer than an ordinary system
// call may keep its processor, which would cost one or two thread switches per batch.
func (w *udpWorker) call(trap uintptr, from *mmsghdr, n int, flags uintptr) (int, syscall.Errno) {
	done, _, errno := unix.RawSyscall6(trap, uintptr(w.socket.fd), uintptr(unsafe.Pointer(from)), uintptr(n), flags, 0, 0)
	return int(done), errno
}

// receive blocks until it has read at least one packet. It returns false once reading has stopped.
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

// send sends the queued responses.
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

// retryTruncated replaces a response that was too large for the path with a truncated one (RFC 9715 R4). It drops the
// response if that fails too.
func (w *udpWorker) shorten() {
	j, end := w.sent, w.toSend
	if w.b.shortened[j] {
		w.tally.unsent++
		w.sent++
		return
	}
	counted := w.tally // the query is already counted
	w.toSend = j
	w.answer(w.b.asked[j], wire.MinUDP)
	w.toSend, w.b.shortened[j], w.tally = end, true, counted
}

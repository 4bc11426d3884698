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
	batchSize = answer.MaxBatchSize
	// prefetchDistance is how many answers ahead signatures are prefetched.
	prefetchDistance = 3
	// maxQuery is the largest UDP query that is read in full. A longer one is cut short, and so is malformed.
	maxQuery = 4096
	// maxControl is the buffer size for one IP_PKTINFO or IPV6_PKTINFO control message.
	maxControl = 64
	// receiveBackoff is how long a worker pauses after an unexpected receive error.
	receiveBackoff = 10 * time.Millisecond
)

// mmsghdr is the kernel's struct mmsghdr: a message header and the message's length in bytes.
type mmsghdr struct {
	header unix.Msghdr
	length uint32
}

// udpBatch holds a worker's buffers for recvmmsg and sendmmsg, which the kernel reads and writes directly. The pointers
// between its parts are set once.
type udpBatch struct {
	in, out    [batchSize]mmsghdr
	inVec      [batchSize]unix.Iovec
	outVec     [batchSize]unix.Iovec
	from       [batchSize]unix.RawSockaddrInet6 // large enough for both families
	control    [batchSize][maxControl]byte
	query      [batchSize][maxQuery + 64]byte // the stride is not a power of two, to avoid CPU cache conflicts
	response   [batchSize][wire.Slack + 1536]byte
	queryIndex [batchSize]int // the query that each element of out answers
	truncated  [batchSize]bool
}

// udpWorker serves one UDP socket in batches.
type udpWorker struct {
	worker
	poller
	slot         *viewSlot
	counters     *counters
	drainedStall int64 // the heartbeat before the last stall whose backlog was drained
	view         *answer.View
	buffers      *udpBatch
	batch        answer.Batch
	controlLen   int // 0 unless the socket has a wildcard address
	parsed       int // queries of this batch that were added to batch

	received, sent, queued int
}

// serveUDP answers the queries on a socket until reading stops.
func (s *Server) serveUDP(socket *UDPSocket) {
	w, err := s.newUDPWorker(socket)
	if err != nil {
		return // already closed
	}
	defer s.views.unregister(w.slot)

	runtime.LockOSThread() // never unlocked: the thread ends with the worker
	priority := raisePriority()
	if !priority.allowed && !s.priorityLogged.Swap(true) {
		s.log.Info("DNS threads run at normal priority; for steadier latency, raise the nice limit (LimitNICE=-10) and restart")
	}

	for w.serveBatch() {
		priority.adjust(w.received == batchSize, w.now)
	}
}

func (s *Server) newUDPWorker(socket *UDPSocket) (*udpWorker, error) {
	if socket.closed.Load() {
		return nil, net.ErrClosed
	}

	b := new(udpBatch)
	w := &udpWorker{worker: *s.newWorker(udp), socket: socket, slot: s.views.register(), counters: s.metrics.newUDPCounters(), buffers: b}
	if socket.LocalAddr().(*net.UDPAddr).IP.IsUnspecified() {
		w.controlLen = maxControl
	}

	for i := range batchSize {
		b.inVec[i].Base = &b.query[i][0]
		b.inVec[i].SetLen(maxQuery)
		b.in[i].header.Iov = &b.inVec[i]
		b.in[i].header.SetIovlen(1)
		b.in[i].header.Name = (*byte)(unsafe.Pointer(&b.from[i]))

		if w.controlLen > 0 {
			b.in[i].header.Control = &b.control[i][0]
		}

		b.out[i].header.Iov = &b.outVec[i]
		b.out[i].header.SetIovlen(1)
	}

	w.resetHeaders(batchSize)
	return w, nil
}

// resetHeaders restores the address and control lengths of the first n messages, which the kernel overwrites on
// receive.
func (w *udpWorker) resetHeaders(n int) {
	for i := range n {
		w.buffers.in[i].header.Namelen = unix.SizeofSockaddrInet6
		w.buffers.in[i].header.SetControllen(w.controlLen)
	}
}

// serveBatch receives a batch of queries, answers them and sends the responses. It returns false once reading has
// stopped.
func (w *udpWorker) serveBatch() bool {
	w.resetHeaders(w.received)
	if !w.receive() {
		return false
	}

	w.refresh()
	if w.dropIfStale() {
		return true
	}

	w.view = w.server.views.enter(w.slot)
	w.queued, w.sent = 0, 0
	w.parsed = 0
	w.lookUpBatch()

	for i := range w.received {
		if i+prefetchDistance < w.parsed {
			w.batch.PrefetchSignatures(i+prefetchDistance, w.responder.Signatures)
		}
		w.queueResponse(i, 0)
	}

	w.send()
	w.batch.Release(w.received)
	w.server.views.leave(w.slot)
	w.counters.drain(&w.tally)
	return true
}

// lookUpBatch parses and looks up all received queries together. If that panics, the remaining queries are looked up
// one by one, so that at most one response is lost.
func (w *udpWorker) lookUpBatch() {
	defer func() {
		if cause := recover(); cause != nil {
			w.server.logPanic(cause)
		}
	}()

	for ; w.parsed < w.received; w.parsed++ {
		w.batch.Add(w.view, w.parsed, w.buffers.query[w.parsed][:w.buffers.in[w.parsed].length])
	}

	w.batch.Lookup(w.view, w.received, w.responder.Signatures, func(i int) (netip.Addr, uint64) {
		return sourceAddr(&w.buffers.from[i]), w.random.Uint64()
	})
}

// dropIfStale reports whether the batch queued up during a stall of the process, and if so counts it as dropped.
// Dropping stops once the queue is empty, so that a late heartbeat cannot cause fresh queries to be lost.
func (w *udpWorker) dropIfStale() bool {
	beat := w.server.lastHeartbeat.Load()
	if w.now-beat <= int64(staleAfter) || beat == w.drainedStall {
		return false
	}
	if w.received < batchSize {
		w.drainedStall = beat
	}

	w.tally.queries += uint64(w.received)
	w.tally.stale += uint64(w.received)
	w.counters.drain(&w.tally)
	return true
}

// queueResponse answers query i and queues the response for sending. A nonzero maxUDP further limits its size.
func (w *udpWorker) queueResponse(i int, maxUDP uint16) {
	b, j := w.buffers, w.queued
	in := &b.in[i]
	from := sourceAddr(&b.from[i])
	w.request.MaxUDP, w.request.Asked = maxUDP, nil
	if i < w.parsed {
		w.request.Asked = &w.batch.Asked[i]
	}

	out := w.respond(w.view, b.response[j][:0], b.query[i][:in.length], from)
	if len(out) == 0 {
		if w.handoff.pending {
			w.handOffUDP(w.replyFunc(i))
		}
		return
	}

	b.queryIndex[j], b.truncated[j] = i, false
	b.outVec[j].Base = &out[0]
	b.outVec[j].SetLen(len(out))
	h := &b.out[j].header
	h.Name, h.Namelen = in.header.Name, in.header.Namelen
	h.Control = nil
	h.SetControllen(0)

	if n := int(in.header.Controllen); w.controlLen > 0 && n > 0 {
		setReplySource(b.control[i][:n])
		h.Control = &b.control[i][0]
		h.SetControllen(n)
	}
	w.queued++
}

// sourceAddr returns the IP address in a query's source socket address.
func sourceAddr(from *unix.RawSockaddrInet6) netip.Addr {
	if from.Family == unix.AF_INET {
		return netip.AddrFrom4((*unix.RawSockaddrInet4)(unsafe.Pointer(from)).Addr)
	}
	return netip.AddrFrom16(from.Addr)
}

// setReplySource converts a query's control message, which holds its destination address, into one that sends the
// response from that address (D-54). It leaves the interface to routing, except for link-local addresses, which need
// one.
func setReplySource(control []byte) {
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
func (w *udpWorker) rawSyscall(trap uintptr, from *mmsghdr, n int, flags uintptr) (int, syscall.Errno) {
	done, _, errno := unix.RawSyscall6(trap, uintptr(w.socket.fd), uintptr(unsafe.Pointer(from)), uintptr(n), flags, 0, 0)
	return int(done), errno
}

// receive blocks until it has read at least one packet. It returns false once reading has stopped.
func (w *udpWorker) receive() bool {
	for !w.socket.stopped.Load() {
		n, errno := w.rawSyscall(unix.SYS_RECVMMSG, &w.buffers.in[0], batchSize, unix.MSG_WAITFORONE)
		switch errno {
		case 0:
			w.received = n
			return true
		case unix.EINTR:
		case unix.EAGAIN:
			if !w.waitReadable() {
				return false
			}
		default:
			time.Sleep(receiveBackoff)
		}
	}

	return false
}

// send sends the queued responses.
func (w *udpWorker) send() {
	for w.sent < w.queued {
		n, errno := w.rawSyscall(unix.SYS_SENDMMSG, &w.buffers.out[w.sent], w.queued-w.sent, unix.MSG_DONTWAIT)
		switch errno {
		case 0:
			w.sent += n
		case unix.EINTR:
		case unix.EAGAIN:
			w.poller.waitWritable()
		case unix.EMSGSIZE:
			w.retryTruncated()
		default:
			w.tally.unsent++
			w.sent++
		}
	}
}

// retryTruncated replaces a response that was too large for the path with a truncated one (RFC 9715 R4). It drops the
// response if that fails too.
func (w *udpWorker) retryTruncated() {
	j, end := w.sent, w.queued
	if w.buffers.truncated[j] {
		w.tally.unsent++
		w.sent++
		return
	}

	counted := w.tally // the query is already counted
	w.queued = j
	w.queueResponse(w.buffers.queryIndex[j], wire.MinUDP)

	w.queued = end
	w.buffers.truncated[j] = true
	w.tally = counted
}

package dnsserver

import (
	"bytes"
	"unsafe"

	"golang.org/x/sys/unix"
)

// replyFunc returns a function that responds to the batch's i-th packet later, from the address that the packet was
// sent to.
func (w *udpWorker) replyFunc(i int) func(msg []byte) error {
	in := &w.buffers.in[i].header
	fd := w.socket.fd
	to := w.buffers.from[i]
	toLen := in.Namelen
	control := bytes.Clone(w.buffers.control[i][:in.Controllen])
	setReplySource(control)

	return func(msg []byte) error {
		data := unix.Iovec{Base: &msg[0]}
		data.SetLen(len(msg))
		out := mmsghdr{header: unix.Msghdr{Name: (*byte)(unsafe.Pointer(&to)), Namelen: toLen, Iov: &data, Iovlen: 1}}
		if len(control) > 0 {
			out.header.Control = &control[0]
			out.header.SetControllen(len(control))
		}
		if _, _, errno := unix.Syscall6(unix.SYS_SENDMMSG, uintptr(fd), uintptr(unsafe.Pointer(&out)), 1, unix.MSG_DONTWAIT, 0, 0); errno != 0 {
			return errno
		}

		return nil
	}
}

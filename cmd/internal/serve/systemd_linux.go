package serve

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// maxFDsPerMessage is the most descriptors sent in one message. The kernel's limit is 253.
const maxFDsPerMessage = 200

// notifySystemdReady tells systemd that this process is the service's main process and is ready. It also stores the
// sockets in systemd, so that queries wait in them during a restart instead of being lost. It does nothing outside
// systemd.
func notifySystemdReady(sockets []*os.File) error {
	err := errors.Join(sdNotify(fmt.Sprintf("MAINPID=%d\nREADY=1", os.Getpid())), releaseStoredSockets())
	for batch := range slices.Chunk(sockets, maxFDsPerMessage) {
		err = errors.Join(err, sdNotify("FDSTORE=1\nFDNAME=dns", batch...))
	}
	return err
}

// releaseStoredSockets has systemd close the stored sockets, so that resolvers get an error at once instead of a
// timeout.
func releaseStoredSockets() error { return sdNotify("FDSTOREREMOVE=1\nFDNAME=dns") }

// sdNotify sends a message, and optionally descriptors, to NOTIFY_SOCKET if that is set. See sd_notify(3).
func sdNotify(text string, files ...*os.File) error {
	path := os.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return nil
	}

	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)

	wait := unix.NsecToTimeval(int64(time.Second))
	if err := unix.SetsockoptTimeval(socket, unix.SOL_SOCKET, unix.SO_SNDTIMEO, &wait); err != nil {
		return err
	}

	var rights []byte
	if len(files) > 0 {
		fds := make([]int, len(files))
		for i, f := range files {
			fds[i] = int(f.Fd())
		}
		rights = unix.UnixRights(fds...)
	}
	return unix.Sendmsg(socket, []byte(text), rights, &unix.SockaddrUnix{Name: path}, 0)
}

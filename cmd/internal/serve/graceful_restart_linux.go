package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// firstInheritedFD is the first file descriptor after standard input, output and error.
const firstInheritedFD = 3

// predecessorEnv names the environment variable that gives a new process the descriptor of its connection to the old
// one. The inherited sockets are the descriptors below that one.
const predecessorEnv = "MERIDIAN_PREDECESSOR"

// gracefulRestart returns the hooks with which SIGHUP or SIGUSR2 replaces this process by the binary that is then on disk.
func gracefulRestart() node.GracefulRestart {
	wanted := make(chan os.Signal, 1)
	signal.Notify(wanted, syscall.SIGHUP, syscall.SIGUSR2)
	return node.GracefulRestart{
		Wanted: wanted, Start: startSuccessor, NotStarted: host.FailReload,
		Level: func() (int, error) { return featureLevelOf(os.Args[0]) },
	}
}

// featureLevelOf returns the highest feature level that a meridian binary supports.
func featureLevelOf(program string) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	var version struct{ FeatureLevel int }
	out, err := exec.CommandContext(ctx, program, "version", "-o", "json").Output()
	if err != nil {
		return 0, fmt.Errorf("%s version: %w", program, err)
	}
	if json.Unmarshal(out, &version) != nil || version.FeatureLevel == 0 {
		return 0, fmt.Errorf("%s version names none, so it is too old; install a newer release", program)
	}
	return version.FeatureLevel, nil
}

// startSuccessor starts the new process with this one's arguments and sockets, and returns a connection to it.
func startSuccessor(sockets []*os.File) (io.ReadWriteCloser, error) {
	if os.Getpid() == 1 {
		return nil, errors.New("this process is PID 1, so replacing it would stop the container; restart the container instead")
	}

	program, err := exec.LookPath(os.Args[0])
	if err != nil {
		return nil, err
	}

	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("cannot create a socket pair for the new process: %w", err)
	}

	ours := os.NewFile(uintptr(pair[0]), "successor")
	theirs := os.NewFile(uintptr(pair[1]), "predecessor")
	defer theirs.Close()

	cmd := exec.Command(program, os.Args[1:]...)
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.ExtraFiles = append(sockets, theirs)
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%d", predecessorEnv, firstInheritedFD+len(sockets)))

	if err := cmd.Start(); err != nil {
		ours.Close()
		return nil, err
	}

	exited := make(chan struct{})
	go func() {
		defer close(exited)

		if err := cmd.Wait(); err != nil { // unless it has crashed, it has given a better cause
			host.FailReload(fmt.Errorf("the new process ended (%w); see journalctl -u meridian", err))
		}
	}()
	return &successor{ours, cmd.Process, exited}, nil
}

// successor is the connection to a new process.
type successor struct {
	io.ReadWriteCloser
	process *os.Process
	exited  <-chan struct{}
}

// Kill ends the process, and waits for that unless a hanging disk holds it.
func (s *successor) Kill() {
	_ = s.process.Kill() // it may have exited already

	select {
	case <-s.exited:
	case <-time.After(5 * time.Second):
	}
}

// inheritedFiles returns the sockets passed in by the old process or by systemd, which keeps them across a restart. It
// also returns the connection to the old process, or nil if there is none.
func inheritedFiles() (sockets []*os.File, predecessor io.ReadWriteCloser) {
	last, err := strconv.Atoi(os.Getenv(predecessorEnv))
	if err == nil {
		predecessor = inheritedFile(last)
	} else if os.Getenv("LISTEN_PID") == strconv.Itoa(os.Getpid()) {
		count, _ := strconv.Atoi(os.Getenv("LISTEN_FDS"))
		last = firstInheritedFD + count
	}

	for fd := firstInheritedFD; fd < last; fd++ {
		sockets = append(sockets, inheritedFile(fd))
	}

	for _, name := range []string{predecessorEnv, "LISTEN_PID", "LISTEN_FDS", "LISTEN_FDNAMES"} {
		os.Unsetenv(name) // programs that probes start must not see it
	}
	return sockets, predecessor
}

// inheritedFile wraps an inherited descriptor, and keeps it from leaking to child processes.
func inheritedFile(fd int) *os.File {
	unix.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), "inherited")
}

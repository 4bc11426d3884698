package sidecarcmd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

const (
	unit             = "meridian-sidecar.service"
	systemctlTimeout = 30 * time.Second

	startTimeout = 20 * time.Second
	startPoll    = 500 * time.Millisecond
)

// hasSystemd reports whether systemd runs this machine.
func hasSystemd() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

// systemctl runs systemctl, and returns its output, which some of its commands print although they fail.
func systemctl(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, systemctlTimeout)
	defer cancel()

	out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput()
	text := string(bytes.TrimSpace(out))
	if err != nil {
		return text, fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, text)
	}
	return text, nil
}

// isShuttingDown reports whether systemd is stopping the machine, and not only this service.
func isShuttingDown(ctx context.Context) bool {
	if !hasSystemd() {
		return false
	}

	state, _ := systemctl(ctx, "is-system-running")
	return state == "stopping"
}

// hasUnit reports whether a systemd unit runs the sidecar that a file configures, and this user can control it.
func hasUnit(ctx context.Context, file string) bool {
	if file != defaultFile || !hasSystemd() || os.Geteuid() != 0 {
		return false
	}

	_, err := systemctl(ctx, "cat", unit)
	return err == nil
}

// startUnit enables and starts the unit, and reports whether it is running. It is not while the machine is still booting,
// and waiting for that would block a boot that runs this command.
func startUnit(ctx context.Context, restart bool) (running bool, _ error) {
	verb := "start"
	if restart {
		verb = "restart"
	}

	if _, err := systemctl(ctx, "enable", unit); err != nil {
		return false, err
	}
	if _, err := systemctl(ctx, verb, "--no-block", unit); err != nil {
		return false, err
	}

	for deadline := time.Now().Add(startTimeout); time.Now().Before(deadline) && ctx.Err() == nil; {
		time.Sleep(startPoll)
		if _, err := systemctl(ctx, "is-active", unit); err == nil {
			return true, nil
		}
		if state, _ := systemctl(ctx, "is-system-running"); state == "starting" || state == "initializing" {
			return false, nil
		}
	}
	return false, fmt.Errorf("the service has not started; see journalctl -u %s", unit)
}

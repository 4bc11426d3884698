//go:build unix

package probes

import (
	"os/exec"
	"syscall"
)

// setProcessGroup makes cmd run in its own process group, which is killed when cmd's context is done.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}

//go:build !linux

package probes

import "os/exec"

// killGroupAfterExit does nothing here. Only on Linux are the processes killed that outlive the program.
func killGroupAfterExit(*exec.Cmd) {}

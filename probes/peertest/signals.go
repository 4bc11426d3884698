package peertest

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// processTree returns pid and the IDs of all its descendants, from /proc.
func processTree(pid int) []int {
	if pid <= 0 {
		return nil
	}

	children := map[int][]int{}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range stats {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // it has exited
		}

		child, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))

		// The name, in parentheses, may contain spaces; the state and the parent follow it.
		rest := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
		if len(rest) > 1 {
			parent, _ := strconv.Atoi(rest[1])
			children[parent] = append(children[parent], child)
		}
	}

	list := []int{pid}
	for i := 0; i < len(list); i++ {
		list = append(list, children[list[i]]...)
	}
	return list
}

// postmasterPID returns the ID of the process that serves a PostgreSQL data directory, or 0 if there is none.
func postmasterPID(data string) int {
	text, _ := os.ReadFile(filepath.Join(data, "postmaster.pid"))
	first, _, _ := strings.Cut(string(text), "\n")
	pid, _ := strconv.Atoi(first)
	if pid <= 0 {
		return 0
	}

	// The file outlives a killed server, whose process ID may have been reused.
	line, _ := os.ReadFile("/proc/" + first + "/cmdline")
	if !slices.Contains(strings.Split(string(line), "\x00"), data) {
		return 0
	}
	return pid
}

func signalAll(pids []int, signal syscall.Signal) {
	for _, pid := range pids {
		_ = syscall.Kill(pid, signal)
	}
}

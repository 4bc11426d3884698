package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// processTree returns pid and the IDs of all its descendants.
func processTree(pid int) []int {
	list := []int{pid}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	parents := map[int]int{}
	for _, file := range stats {
		b, _ := os.ReadFile(file)
		own, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		if fields := strings.Fields(string(b[strings.LastIndexByte(string(b), ')')+1:])); len(fields) > 1 {
			parents[own], _ = strconv.Atoi(fields[1])
		}
	}

	for i := 0; i < len(list); i++ {
		for child, parent := range parents {
			if parent == list[i] {
				list = append(list, child)
			}
		}
	}
	return list
}

// cpuTime returns the CPU time used by all threads of a process and its descendants.
func cpuTime(t *testing.T, pid int) (sum time.Duration) {
	t.Helper()
	for _, p := range processTree(pid) {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", p))
		for _, file := range files {
			b, err := os.ReadFile(file)
			if err != nil {
				continue // the thread has ended
			}
			ran, _, _ := strings.Cut(string(b), " ")
			n, _ := strconv.ParseInt(ran, 10, 64)
			sum += time.Duration(n)
		}
	}

	if sum == 0 {
		t.Fatalf("process %d has had no time on a processor", pid)
	}
	return sum
}

// residentBytes returns the resident memory of a process and its descendants.
func residentBytes(pid int) (sum int64) {
	for _, p := range processTree(pid) {
		sum += procStatusBytes(p, "VmRSS")
	}
	return sum
}

// procStatusBytes returns a field of /proc/PID/status, such as VmRSS, in bytes, or 0 if the field is missing.
func procStatusBytes(pid int, line string) (n int64) {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	for text := range strings.Lines(string(b)) {
		if value, ok := strings.CutPrefix(text, line+":"); ok {
			fmt.Sscanf(value, "%d kB", &n)
		}
	}
	return n << 10
}

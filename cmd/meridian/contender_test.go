package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// contender is a nameserver being benchmarked.
type contender struct {
	name  string
	addr  string
	pid   int
	kinds []string // the kinds of query that it can answer

	cluster *cluster // set only for Meridian, so that a benchmark can use its API
}

// startContender starts a server that Meridian is compared with, and waits until it has an address for the name ready.
func startContender(t *testing.T, name, addr, ready string, cmd *exec.Cmd) contender {
	t.Helper()
	startDNSServer(t, name, addr, ready, cmd)
	return contender{name: name, addr: addr, pid: cmd.Process.Pid}
}

// startDNSServer runs cmd until the test ends, and waits until the server at addr has an address for the name ready.
func startDNSServer(t *testing.T, name, addr, ready string, cmd *exec.Cmd) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stopProcess(cmd)
		log.Close()
		if t.Failed() {
			text, _ := os.ReadFile(log.Name())
			t.Logf("log of %s:\n%s", name, tail(text, 1500))
		}
	})
	awaitAddress(t, name, addr, ready)
}

// awaitAddress waits until the server at addr answers an A query for ready. name identifies the server in errors.
func awaitAddress(t *testing.T, name, addr, ready string) {
	t.Helper()
	eventually(t, 120*time.Second, name+" answers", func() error {
		a, _, err := new(dns.Client).Exchange(new(dns.Msg).SetQuestion(ready+".", dns.TypeA), addr)
		if err == nil && len(a.Answer) != 1 {
			err = fmt.Errorf("it answers %v", a)
		}
		return err
	})
}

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

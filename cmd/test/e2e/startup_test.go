package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// TestDemo starts the demo, checks that its output fits a small terminal, pastes its commands into an empty shell, and stops it.
// The demo's ports are fixed, so it runs in its own network namespace.
func TestDemo(t *testing.T) {
	t.Parallel()
	network := harness.NewNamespace(t, "demo")
	program, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := network.Command(program, "demo")
	cmd.Env = append(os.Environ(), "MERIDIAN_TOKEN=")
	cmd.Stdout = log
	cmd.Stderr = log

	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	var welcome string
	harness.Eventually(t, 2*time.Minute, "the demo is ready", func() (err error) {
		welcome, err = harness.ReadFileContaining(log.Name(), "\nready\n")
		return err
	})

	rows := 2 // make's echo of the command, and the cursor
	for line := range strings.Lines(welcome) {
		rows += max(1, (len(line)-1+79)/80)
	}
	if rows > 24 {
		t.Errorf("the output takes %d rows of 80 columns, want at most 24:\n%s", rows, welcome)
	}

	pasted := regexp.MustCompile(`(?m)^  (export|meridian) .*$`).FindAllString(welcome, -1)
	shell := network.Command("env", "-i", "MERIDIAN_ADDR=left-over:", "/bin/sh", "-ec", strings.Join(pasted, "\n"))
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), "3 of 3 nodes reachable, leader ns") {
		t.Errorf("the printed commands: %v\n%s", err, out)
	}

	running, err := os.ReadFile(log.Name())
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("stopping: %v", err)
	}
	if all, err := os.ReadFile(log.Name()); err != nil || len(all) > len(running) {
		t.Errorf("the demo did not stop quietly (%v):\n%s", err, all)
	}
}

func TestServeNamesTheUI(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.Start(0)
	url := "http://" + c.Nodes[0].APIAddr
	harness.Eventually(t, time.Minute, "the node prints the UI's address", func() error {
		_, err := harness.ReadFileContaining(c.Nodes[0].Log.Name(), "Web UI and API: "+url+"\n")
		return err
	})
}

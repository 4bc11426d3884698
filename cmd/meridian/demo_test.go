package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// TestDemo starts the demo, pastes its commands into an empty shell, and stops it.
// The demo's ports are fixed, so it runs in its own network namespace.
func TestDemo(t *testing.T) {
	t.Parallel()
	network := newNamespace(t, "demo")
	program, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := network.command(program, "demo")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "MERIDIAN_TOKEN="), log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	var welcome string
	eventually(t, 2*time.Minute, "the demo is ready", func() (err error) {
		welcome, err = readFileContaining(log.Name(), "\nready\n")
		return err
	})

	pasted := regexp.MustCompile(`(?m)^  (export|meridian) .*$`).FindAllString(welcome, -1)
	shell := network.command("env", "-i", "MERIDIAN_ADDR=left-over:", "/bin/sh", "-ec", strings.Join(pasted, "\n"))
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), "Lifted drain of region/us-east") {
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

func TestDemoStartsWithHowToLogIn(t *testing.T) {
	var out strings.Builder
	(&demo{out: &out}).printWelcome("a $token")
	first, _, _ := strings.Cut(out.String(), "dig ")
	for _, want := range []string{
		"Web UI:  http://127.0.0.1:8080\n", "choose Token and paste a $token\n",
		"export MERIDIAN_ADDR=http://127.0.0.1:8080\n", "export MERIDIAN_TOKEN='a $token'\n",
	} {
		if !strings.Contains(first, want) {
			t.Errorf("%q is missing from:\n%s", want, first)
		}
	}
}

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// parseConfigFlag returns the value of --config in a command line, or an error if the binary would reject the line.
func parseConfigFlag(args []string) (config string, err error) {
	cmd, rest, err := rootCommand().Find(args)
	if err != nil {
		return "", err
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return "", err
	}
	if n := cmd.Flags().NArg(); n > 0 {
		return "", fmt.Errorf("%s is left over", cmd.Flags().Args())
	}

	return cmd.Flag("config").Value.String(), nil
}

// The unit runs the binary with valid flags, and passes it the configuration file that systemd provides.
func TestSystemdUnit(t *testing.T) {
	unit := harness.ReadRepoFile(t, "deploy/systemd/meridian.service")
	setting := func(key string) string {
		m := regexp.MustCompile(`(?m)^` + key + `=(.*)$`).FindStringSubmatch(unit)
		if m == nil {
			t.Fatalf("the unit does not set %s", key)
		}
		return m[1]
	}

	line := strings.Fields(setting("ExecStart"))
	if !strings.Contains(unit, "bin/meridian "+line[0]+"\n") {
		t.Errorf("it runs %s, which is not where its own comment installs the binary", line[0])
	}

	config, err := parseConfigFlag(line[1:])
	if err != nil {
		t.Fatalf("ExecStart: %v", err)
	}

	name, source, _ := strings.Cut(setting("LoadCredential"), ":")
	if config != "${CREDENTIALS_DIRECTORY}/"+name {
		t.Errorf("it reads %s, and systemd hands over %s", config, name)
	}
	if !strings.Contains(unit, "node.yaml "+source+" ") {
		t.Errorf("its comment does not install %s", source)
	}
	if dir := "/var/lib/" + setting("StateDirectory"); !strings.Contains(unit, "dataDir: "+dir) {
		t.Errorf("the data directory %s is not what its comment names", dir)
	}
	if file, err := exec.LookPath("systemd-analyze"); err == nil && !testing.Short() {
		verifyUnit(t, file, unit, line[0])
	}
}

// verifyUnit has systemd-analyze check the unit, with the binary under test in place of the installed one.
func verifyUnit(t *testing.T, systemdAnalyze, unit, installed string) {
	t.Helper()
	file, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}

	copied := filepath.Join(t.TempDir(), "meridian.service")
	if err := os.WriteFile(copied, []byte(strings.ReplaceAll(unit, installed, file)), 0o600); err != nil {
		t.Fatal(err)
	}

	out, err := exec.Command(systemdAnalyze, "verify", "--man=no", copied).CombinedOutput()
	if strings.Contains(string(out), "meridian.service:") {
		t.Errorf("systemd-analyze: %v\n%s", err, out)
	}
}

// The Dockerfile installs the binary at its entry point, documents the configuration file, and exposes the default
// ports.
func TestDockerfile(t *testing.T) {
	text := harness.ReadRepoFile(t, "deploy/container/Dockerfile")
	list := func(key string) (words []string) {
		m := regexp.MustCompile(`(?m)^` + key + ` (\[.*\])$`).FindStringSubmatch(text)
		if m == nil {
			t.Fatalf("no %s of the exec form", key)
		}
		if err := json.Unmarshal([]byte(m[1]), &words); err != nil {
			t.Fatalf("%s is not a JSON list of strings: %v", key, err)
		}
		return words
	}

	config, err := parseConfigFlag(list("CMD"))
	if err != nil {
		t.Fatalf("CMD: %v", err)
	}
	if !strings.Contains(text, ":"+config+":ro") {
		t.Errorf("its comment does not mount %s", config)
	}
	if built := regexp.MustCompile(`-o (bin/\S+)`).FindStringSubmatch(harness.ReadRepoFile(t, "Makefile")); built == nil ||
		!strings.Contains(text, "COPY --from=build /src/"+built[1]+" "+list("ENTRYPOINT")[0]+"\n") {
		t.Errorf("what `make build` makes does not get to %s", list("ENTRYPOINT"))
	}

	for _, f := range regexp.MustCompile(`(?m)^COPY (?:--from=build )?(.*) \S+$`).FindAllStringSubmatch(text, -1) {
		for name := range strings.FieldsSeq(f[1]) {
			if own, ok := strings.CutPrefix(name, "/src/"); ok && own != "bin/meridian" {
				harness.ReadRepoFile(t, own)
			}
		}
	}

	version := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(harness.ReadRepoFile(t, "go.mod"))[1]
	if !strings.Contains(text, "FROM golang:"+version+" ") {
		t.Errorf("it is not built with Go %s, as go.mod says", version)
	}

	cfg := node.Config{Node: "ns1", DataDir: "/d", Cluster: node.Cluster{Advertise: "192.0.2.1:7300"}}
	if err := cfg.Complete(); err != nil {
		t.Fatal(err)
	}

	exposed := strings.Fields(regexp.MustCompile(`(?m)^EXPOSE (.*)$`).FindStringSubmatch(text)[1])
	for _, addr := range []string{cfg.DNS.Listen[0] + "/udp", cfg.DNS.Listen[0] + "/tcp", cfg.API.Listen, cfg.Cluster.Listen} {
		if port := addr[strings.LastIndex(addr, ":")+1:]; !slices.Contains(exposed, port) {
			t.Errorf("the default port %s is not exposed", port)
		}
	}
}

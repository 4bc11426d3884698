package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestVersionsSortInCommitOrder(t *testing.T) {
	previous := "0"
	for day, c := range []struct{ described, want string }{
		{"f017181", "0.0.0+git20260101000000.f017181"},
		{"1234567-dirty", "0.0.0+git20260102000000.1234567.dirty"},
		{"v1.1.0-rc.1+f0171810", "1.1.0~rc.1+git20260103000000.f0171810"},
		{"v1.1.0", "1.1.0"},
		{"v1.1.0+unknown", "1.1.0+git20260105000000.unknown"},
		{"v1.1.0+f0171810", "1.1.0+git20260106000000.f0171810"},
		{"v1.1.0+12345678-dirty", "1.1.0+git20260107000000.12345678.dirty"},
		{"v1.2.0-rc.1", "1.2.0~rc.1"},
		{"v1.2.0-rc.1-3-gabc1234", "1.2.0~rc.1+3.gabc1234"},
		{"1.2.0", "1.2.0"},
		{"v1.2.0-9-gfbc1234", "1.2.0+9.gfbc1234"},
		{"v1.2.0-10-gabc1234-dirty", "1.2.0+10.gabc1234.dirty"},
	} {
		got := packageVersion(c.described, time.Date(2026, 1, 1+day, 0, 0, 0, 0, time.UTC))
		if got != c.want {
			t.Errorf("%s becomes %s, want %s", c.described, got, c.want)
		}
		if dpkg := exec.Command("dpkg", "--compare-versions", previous, "lt", got); dpkg.Err == nil && dpkg.Run() != nil {
			t.Errorf("dpkg does not sort %s before %s", previous, got)
		}
		previous = got
	}
}

func assertContains(t *testing.T, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from:\n%s", want, text)
		}
	}
}

func TestPackagedUnit(t *testing.T) {
	unit, err := os.ReadFile("../systemd/meridian.service")
	if err == nil {
		unit, err = packagedUnit("meridian.service", unit)
	}
	if err != nil {
		t.Fatal(err)
	}
	assertContains(t, string(unit), "\nUser=meridian\n", "\nExecStart=/usr/bin/meridian ", "\nExecReload=", "\nProtectSystem=strict\n")
}

func TestPackagedSidecarUnit(t *testing.T) {
	unit, err := os.ReadFile("../systemd/meridian-sidecar.service")
	if err == nil {
		unit, err = packagedUnit("meridian-sidecar.service", unit)
	}
	if err != nil {
		t.Fatal(err)
	}
	assertContains(t, string(unit), "\nExecStart=/usr/bin/meridian sidecar\n", "\nExecStopPost=-/usr/bin/meridian sidecar reset\n")
}

func TestPackagesHaveTheWholeManual(t *testing.T) {
	t.Chdir("../..")
	files := fileSet{}
	if err := files.addManual(); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]bool{"README.md": true, "recipes/patroni.md": true, "performance.svg": true, "ui/overview-light.png": true, "embed.go": false} {
		if got := len(files["doc/docs/"+name]) > 0; got != want {
			t.Errorf("%s packaged: %v, want %v", name, got, want)
		}
	}
}

func TestManPageKeepsTextLiteral(t *testing.T) {
	help := ".zone files use \\DDD.\n\nUsage:\n  meridian x 'a'\n\nFlags:\n  -y, --yes   do not ask\n"
	assertContains(t, manPage("meridian-x", "Do it", help, []string{"meridian"}),
		".SH SYNOPSIS\n.nf\n  meridian x \\(aqa\\(aq\n", "\n\\&.zone files use \\eDDD.\n", ".TP\n\\fB\\-y, \\-\\-yes\\fR\n")
}

func TestManPageOfATopicHasNoSynopsis(t *testing.T) {
	assertContains(t, manPage("meridian-x", "A topic", "Some text.\n", []string{"meridian"}), "A topic\n.SH DESCRIPTION\n")
}

func TestSBOMListsOnlyRuntimePackages(t *testing.T) {
	t.Chdir("../..")
	list, err := uiComponents()
	if err != nil {
		t.Fatal(err)
	}

	for prefix, want := range map[string]bool{"pkg:npm/react@": true, "pkg:npm/%40mantine/core@": true, "pkg:npm/vitest@": false} {
		if got := slices.ContainsFunc(list, func(c component) bool { return strings.HasPrefix(c.PURL, prefix) }); got != want {
			t.Errorf("%s listed: %v, want %v", prefix, got, want)
		}
	}
}

func TestSkopeoReadsBothArchitectures(t *testing.T) {
	if _, err := exec.LookPath("skopeo"); err != nil {
		t.Skip("skopeo is not installed (Debian: apt-get install skopeo)")
	}

	r := release{version: "1.0.0~rc.1+2", date: time.Unix(0, 0), formats: []string{"image"}, out: t.TempDir()}
	programs := []program{{arch: "amd64", binary: []byte("a")}, {arch: "arm64", binary: []byte("b")}}
	if err := r.writeImage(programs); err != nil {
		t.Fatal(err)
	}

	archive := "oci-archive:" + filepath.Join(r.out, "meridian.oci.tar")
	if _, err := output(exec.Command("skopeo", "copy", "--all", archive, "dir:"+t.TempDir())); err != nil { // verifies every digest
		t.Fatal(err)
	}

	for _, p := range programs {
		config, err := output(exec.Command("skopeo", "--override-os=linux", "--override-arch="+p.arch, "inspect", "--config", archive))
		if err != nil {
			t.Fatal(err)
		}
		assertContains(t, string(config), `"architecture": "`+p.arch+`"`, `"User": "65532:65532"`)
	}
}

func TestProviderVersionIsSemantic(t *testing.T) {
	date := time.Unix(1700000000, 0)
	for name, want := range map[string]string{
		"v1.2.3": "1.2.3", "v1.2": "1.2.0", "v1.2.3-rc.1": "1.2.3-rc.1", "v1.2.3-4-gabcdef0-dirty": "1.2.3", "abcdef0": "0.0.1700000000",
		"v1.2.3+abcdef01": "0.0.1700000000",
	} {
		r := release{version: packageVersion(name, date), date: date}
		if got := r.providerVersion(); got != want {
			t.Errorf("%s gives %s, want %s", name, got, want)
		}
	}
}

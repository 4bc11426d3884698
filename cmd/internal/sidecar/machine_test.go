package sidecar

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	imageID = "3d1219c7c4c5404aaa1f6d2a48adfda4\n"
	idFile  = "etc/machine-id"
	dmiFile = "sys/class/dmi/id/product_uuid"
)

// machineWith returns the root of a file system with some files, given as paths and contents.
func machineWith(t *testing.T, files ...string) string {
	root := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(root, files[i])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(files[i+1]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestMachineIdentity(t *testing.T) {
	of := func(mac byte, files ...string) string {
		devices := []net.Interface{{Name: "lo"}, {Name: "eth0", HardwareAddr: net.HardwareAddr{2, 0, 0, 0, 0, mac}}}
		return machineIdentity(machineWith(t, files...), devices)
	}
	container := func(name string) []string { return []string{idFile, imageID, ".dockerenv", "", "etc/hostname", name} }
	random := []string{idFile, imageID, "sys/class/net/eth0/addr_assign_type", "1\n"}

	for _, c := range []struct {
		name, a, b string
		same       bool
	}{
		{"another network card and kernel", of(1, idFile, imageID, dmiFile, "ec2a\n"), of(2, idFile, imageID, dmiFile, "EC2A\n"), true},
		{"a reboot with a random address", of(1, random...), of(2, random...), true},
		{"copies of an image", of(1, idFile, imageID, dmiFile, "ec2a"), of(1, idFile, imageID, dmiFile, "ec2b"), false},
		{"copies without firmware", of(1, idFile, imageID), of(2, idFile, imageID), false},
		{"system containers on one host", of(1, idFile, imageID, dmiFile, "ec2a"), of(1, idFile, "0f", dmiFile, "ec2a"), false},
		{"containers of one image", of(1, container("a")...), of(1, container("b")...), false},
		{"another host name", of(1, idFile, imageID, "etc/hostname", "a"), of(1, idFile, imageID, "etc/hostname", "b"), true},
	} {
		if c.a == "" || strings.Contains(imageID, c.a) || (c.a == c.b) != c.same {
			t.Errorf("%s: got %q and %q, want identities whose being equal is %v", c.name, c.a, c.b, c.same)
		}
	}
}

func TestMachineWithoutIdentity(t *testing.T) {
	transient := machineWith(t, "run/machine-id", imageID, "etc/hostname", "web")
	if err := os.Link(filepath.Join(transient, "run/machine-id"), filepath.Join(transient, idFile)); err != nil {
		t.Fatal(err)
	}

	for name, root := range map[string]string{
		"missing":       machineWith(t, dmiFile, "ec2a"),
		"empty":         machineWith(t, idFile, "", dmiFile, "ec2a"),
		"uninitialized": machineWith(t, idFile, "uninitialized\n"),
		"transient":     transient,
	} {
		if got := machineIdentity(root, nil); got != "" {
			t.Errorf("with a machine ID that is %s, got %q, want none", name, got)
		}
	}
}

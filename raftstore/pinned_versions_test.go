package raftstore

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// these three versions build and run together. Others do not (raft-boltdb v2.3.1 lost an import), or are
// untested. Change them with care.
func TestPinnedVersions(t *testing.T) {
	mod, err := os.ReadFile("../go.mod")
	if err != nil {
		t.Fatal(err)
	}

	lines := strings.Split(string(mod), "\n")
	for path, version := range map[string]string{
		"github.com/hashicorp/raft":           "v1.8.0",
		"github.com/hashicorp/raft-boltdb/v2": "v2.3.0",
		"go.etcd.io/bbolt":                    "v1.5.1",
	} {
		if !slices.ContainsFunc(lines, func(l string) bool {
			f := strings.Fields(strings.TrimPrefix(strings.TrimSpace(l), "require "))
			return len(f) >= 2 && f[0] == path && f[1] == version
		}) {
			t.Errorf("go.mod does not have %s at %s, which is what was tried", path, version)
		}
		if strings.Contains(string(mod), path+" =>") {
			t.Errorf("go.mod replaces %s", path)
		}
	}
}

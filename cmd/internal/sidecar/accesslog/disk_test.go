package accesslog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFullDiskIsNotIdle(t *testing.T) {
	path := filepath.Join(t.TempDir(), "access.log")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	f, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	f.diskFull = func(*os.File) bool { return true }
	if err := f.Poll(func(string) {}); err == nil || !strings.Contains(err.Error(), "is full") {
		t.Errorf("Poll returns %v", err)
	}
}

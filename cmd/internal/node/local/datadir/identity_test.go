package datadir

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// Every file is private to the node's user, and is replaced as a whole.
func TestDataDirFiles(t *testing.T) {
	dir := t.TempDir()
	k := New(dir)
	if id, err := k.LoadIdentity("m1"); id != nil || err != nil {
		t.Errorf("an identity out of nothing: %v, %v", id, err)
	}

	authority, err := peer.NewAuthority("cluster-1")
	if err != nil {
		t.Fatal(err)
	}

	key, err := peer.NewKey()
	if err != nil {
		t.Fatal(err)
	}

	csr, err := peer.NewRequest(key, "m1")
	if err != nil {
		t.Fatal(err)
	}

	cert, err := authority.Issue(csr, "m1")
	if err != nil {
		t.Fatal(err)
	}
	if err := k.SaveIdentity("m1", "cluster-1", authority.Certificate, cert, key, RandomBytes(32)); err != nil {
		t.Fatal(err)
	}
	if err := k.Write(TokenFile, []byte("first, and longer than the second")); err != nil {
		t.Fatal(err)
	}
	if err := k.Write(TokenFile, []byte("second")); err != nil {
		t.Fatal(err)
	}
	if b, err := k.Read(TokenFile); err != nil || string(b) != "second" {
		t.Errorf("Read() after two writes = %q, %v; want the second", b, err)
	}

	files := 0
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}

		info, err := d.Info()
		if err != nil {
			return err
		}

		want := fs.FileMode(0o600)
		if d.IsDir() {
			want = 0o700
		} else {
			files++
		}

		if info.Mode().Perm() != want {
			t.Errorf("%s has mode %o, want %o", path, info.Mode().Perm(), want)
		}
		return nil
	})
	if err != nil || files != 8 {
		t.Errorf("%d files, %v", files, err)
	}

	again := New(dir)
	if err := again.LoadKey(); err != nil || !bytes.Equal(again.clusterKey, k.clusterKey) {
		t.Errorf("the cluster's key after a restart: %v", err)
	}
	if id, err := again.LoadIdentity("m1"); err != nil || id == nil || id.NodeID != "m1" {
		t.Errorf("the identity after a restart: %+v, %v", id, err)
	}
	if id, err := again.LoadIdentity("m2"); err == nil {
		t.Errorf("another node's certificate is taken: %+v", id)
	}

	// After a crash before the cluster ID is written, the node has no identity.
	if err := os.Remove(k.Path(ClusterIDFile)); err != nil {
		t.Fatal(err)
	}
	if id, err := again.LoadIdentity("m1"); id != nil || err != nil {
		t.Errorf("half an identity: %+v, %v", id, err)
	}
	if err := os.WriteFile(k.Path(ClusterKeyFile), []byte("short"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := New(dir).LoadKey(); err == nil || !strings.Contains(err.Error(), "5 bytes, not 32") || !strings.Contains(err.Error(), ClusterKeyFile) {
		t.Errorf("a damaged key: %v", err)
	}
}

// A reserved ID is kept until the join completes, unless it is damaged or the node has already used it.
func TestReservedID(t *testing.T) {
	k := New(t.TempDir())
	first, err := k.ReserveID()
	nodetest.Must(t, err)
	if again, err := k.ReserveID(); err != nil || again != first {
		t.Errorf("%s, then %s, %v", first, again, err)
	}

	for _, how := range []string{"empty", "cut off", "missing"} {
		nodetest.Damages[how](t, k.Path(NextIDFile))
		if next, err := k.ReserveID(); err != nil || next == first || k.ReadID(NextIDFile) != next {
			t.Errorf("with the file %s, ReserveID() = %q, %v; want a new ID, stored in the file", how, next, err)
		}
	}

	id, err := k.ReserveID()
	nodetest.Must(t, err)
	authority, err := peer.NewAuthority("c1")
	nodetest.Must(t, err)
	key, csr, err := NewKeyAndRequest(id)
	nodetest.Must(t, err)
	cert, err := authority.Issue(csr, id)
	nodetest.Must(t, err)
	nodetest.Must(t, k.SaveIdentity(id, "c1", authority.Certificate, cert, key, RandomBytes(32)))

	if next, err := k.ReserveID(); err != nil || next == id {
		t.Errorf("it would join under the id that it has had: %v", err)
	}
}

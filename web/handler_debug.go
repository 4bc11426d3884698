package web

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"runtime/pprof"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
)

// The length of a CPU profile, in seconds.
const (
	defaultProfileSeconds = 10
	maxProfileSeconds     = 30
)

// How long a request waits for other profiles to end, and for the status of the cluster. With the longest profile, they fit
// in the server's WriteTimeout.
const (
	profilerWait = 20 * time.Second
	statusWait   = 3 * time.Second
)

// archiveFile is one file of the debug archive.
type archiveFile struct {
	name    string
	content []byte
}

// GetDebugArchive responds with this node's profiles, goroutines, status and version. It works on a node whose other
// parts are stuck, and needs no leader.
func (s *server) GetDebugArchive(c *gin.Context, params api.GetDebugArchiveParams) {
	seconds := cmp.Or(params.Seconds, defaultProfileSeconds)
	if seconds < 1 || seconds > maxProfileSeconds {
		s.writeError(c, apierr.Errorf(badRequest, `the parameter "seconds" must be between 1 and %d, not %d`, maxProfileSeconds, seconds))
		return
	}

	files, err := s.debugFiles(c.Request.Context(), time.Duration(seconds)*time.Second)
	var archive []byte
	if err == nil {
		archive, err = packArchive(files, s.cfg.Now())
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	s.cfg.Log.Info("a debug archive was taken", "actor", c.GetString(actorKey), "peer", c.Request.RemoteAddr)
	c.Data(http.StatusOK, mediaBinary, archive)
}

// debugFiles profiles the process for the given time, and returns the files of the debug archive.
//
// None holds a value from the process's memory. The profiles have only the names of functions, and the goroutines are in
// the format that leaves out arguments.
func (s *server) debugFiles(ctx context.Context, length time.Duration) ([]archiveFile, error) {
	select {
	case profiler <- struct{}{}:
		defer func() { <-profiler }()
	case <-time.After(profilerWait):
		return nil, profilerBusy()
	}

	var cpu, heap, goroutines bytes.Buffer
	if err := profileCPU(ctx, &cpu, length); err != nil {
		return nil, err
	}

	runtime.GC() // the heap profile is that of the last collection
	if err := errors.Join(pprof.Lookup("heap").WriteTo(&heap, 0), pprof.Lookup("goroutine").WriteTo(&goroutines, 1)); err != nil {
		return nil, err
	}

	version := fmt.Appendf(nil, "node: %s\nversion: %s\ngo: %s\nplatform: %s/%s\nprocessors: %d\ntaken: %s\n",
		s.cfg.Local.Node(), s.cfg.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH, runtime.GOMAXPROCS(0), s.cfg.Now().UTC().Format(time.RFC3339))
	return []archiveFile{
		{"version.txt", version},
		{"status.json", s.statusFile(ctx)},
		{"goroutines.txt", goroutines.Bytes()},
		{"cpu.pprof", cpu.Bytes()},
		{"heap.pprof", heap.Bytes()},
	}, nil
}

// profiler is held while profiles are taken. A process can profile its CPU only once at a time.
var profiler = make(chan struct{}, 1)

func profilerBusy() error {
	return apierr.Errorf(apierr.Conflict, "this node is already being profiled; try again in %d seconds", maxProfileSeconds)
}

// profileCPU writes a CPU profile of the given length to w.
func profileCPU(ctx context.Context, w io.Writer, length time.Duration) error {
	if err := pprof.StartCPUProfile(w); err != nil {
		return profilerBusy()
	}
	defer pprof.StopCPUProfile()

	select {
	case <-time.After(length):
		return nil
	case <-ctx.Done():
		return apierr.Errorf(apierr.Unavailable, "the profile was interrupted")
	}
}

// statusFile returns the cluster's status as JSON, or an object with an error if the node is too stuck to give it.
func (s *server) statusFile(ctx context.Context) []byte {
	result := make(chan policy.ClusterStatus, 1)
	go func() { result <- s.cfg.Node.Cluster(ctx) }()

	var status any
	select {
	case status = <-result:
	case <-time.After(statusWait):
		status = map[string]string{"error": fmt.Sprintf("the node did not give its status within %v", statusWait)}
	}

	text, _ := json.MarshalIndent(status, "", "  ") // both kinds of value always encode
	return append(text, '\n')
}

// packArchive returns the files as a gzipped tar archive.
func packArchive(files []archiveFile, modified time.Time) ([]byte, error) {
	var archive bytes.Buffer
	compressed := gzip.NewWriter(&archive)
	w := tar.NewWriter(compressed)
	for _, f := range files {
		if err := w.WriteHeader(&tar.Header{Name: "meridian-debug/" + f.name, Mode: 0o600, Size: int64(len(f.content)), ModTime: modified.Truncate(time.Second)}); err != nil {
			return nil, err
		}
		if _, err := w.Write(f.content); err != nil {
			return nil, err
		}
	}

	err := errors.Join(w.Close(), compressed.Close())
	return archive.Bytes(), err
}

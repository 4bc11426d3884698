// Package backup defines the file formats of cluster backups and DNSSEC key backups, and derives their keys from
// passphrases.
//
// A cluster backup consists of a line that names the format, a line of JSON with the [Header], the compressed content,
// and a checksum of all three. This package does not interpret the content, which belongs to policy/writes/change, and opens
// no files. Start reading at [NewWriter] and [NewReader].
package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

const (
	magic  = "MERIDIAN BACKUP "
	format = "1"

	maxHeader  = 64 << 10
	maxWindow  = 64 << 20 // bytes of memory that decompression may use
	maxContent = 4 << 30  // bytes that it may produce
)

// MaxSize is the maximum size of a backup file that can be restored, in bytes.
const MaxSize = 512 << 20

// Header describes the origin and content of a backup.
type Header struct {
	Cluster  string    `json:"cluster"` // cluster ID
	Node     string    `json:"node"`    // the node that wrote it
	Version  string    `json:"version"` // that node's program version
	TakenAt  time.Time `json:"takenAt"`
	Revision uint64    `json:"revision"`
	Feature  int       `json:"feature"` // the level in force
	History  bool      `json:"history"` // it includes the audit log, and thus earlier revisions
	Zones    int       `json:"zones"`
	Records  int       `json:"records"`
	Services int       `json:"services"`
	Secrets  int       `json:"secrets"`
	Lock     *Lock     `json:"lock,omitempty"` // nil if its credentials are sealed with the cluster's key

	KeyCheck  string    `json:"keyCheck,omitempty"` // [Key.Check] of the Lock's key; earlier releases write none
	Rotations Rotations `json:"rotations,omitzero"`
	// ClusterPassphrase is set if the Lock's passphrase was the cluster's, and not one of the backup's own.
	ClusterPassphrase bool `json:"clusterPassphrase,omitempty"`
}

// Rotations counts how often a cluster has replaced what its backups are sealed with.
type Rotations struct {
	Keys        int `json:"keys,omitempty"`        // rekeys that have ended
	Passphrases int `json:"passphrases,omitempty"` // passphrases that have been set
}

// String identifies the backup: "of cluster 5c0a at revision 17, taken 2026-01-02T03:04:05Z".
func (h Header) String() string {
	return fmt.Sprintf("of cluster %s at revision %d, taken %s", h.Cluster, h.Revision, h.TakenAt.UTC().Format(time.RFC3339))
}

// Writer compresses its input into a backup. The backup is incomplete until Close is called.
type Writer struct {
	*zstd.Encoder
	out io.Writer
	sum hash.Hash
}

// NewWriter writes the header of a backup to out, and returns a Writer for the content.
func NewWriter(out io.Writer, h Header) (*Writer, error) {
	line, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}

	w := &Writer{out: out, sum: sha256.New()}
	all := io.MultiWriter(out, w.sum)
	if _, err := fmt.Fprintf(all, "%s%s\n%s\n", magic, format, line); err != nil {
		return nil, err
	}

	w.Encoder, err = zstd.NewWriter(all, zstd.WithEncoderConcurrency(1)) // leaves CPU for answering queries
	return w, err
}

// Close writes the checksum, which distinguishes a complete backup from a truncated one. It does not close the
// underlying writer.
func (w *Writer) Close() error {
	if err := w.Encoder.Close(); err != nil {
		return err
	}
	_, err := w.out.Write(w.sum.Sum(nil))
	return err
}

// errDamaged is the error for a file that is corrupt or truncated.
var errDamaged = apierr.Errorf(apierr.Invalid, "the backup is damaged or truncated: its checksum does not match; use another backup")

// checksumReader reads a file without its trailing checksum. At the end, it returns errDamaged if the checksum does not
// match.
type checksumReader struct {
	in  *bufio.Reader
	sum hash.Hash
}

// Read withholds the trailing SHA-256 checksum, and returns errDamaged instead of io.EOF if it does not match.
func (r *checksumReader) Read(p []byte) (int, error) {
	ahead, err := r.in.Peek(r.in.Size())
	n := min(len(p), len(ahead)-sha256.Size)
	switch {
	case n > 0:
		copy(p, ahead[:n])
		r.sum.Write(p[:n])
		_, err = r.in.Discard(n)
		return n, err
	case !errors.Is(err, io.EOF):
		return 0, err
	case !bytes.Equal(ahead, r.sum.Sum(nil)):
		return 0, errDamaged
	}

	return 0, io.EOF
}

// readHeader parses the format line and the header, and returns a reader for the compressed content.
func readHeader(in io.Reader) (*bufio.Reader, Header, error) {
	var h Header
	r := bufio.NewReaderSize(&checksumReader{bufio.NewReaderSize(in, 128<<10), sha256.New()}, maxHeader)
	first, err := r.Peek(len(magic))
	if string(first) != magic {
		switch {
		case errors.Is(err, errDamaged) && len(first) == 0:
			err = apierr.Errorf(apierr.Invalid, "the file is empty, or too short for a backup")
		case err == nil || errors.Is(err, io.EOF) || errors.Is(err, errDamaged):
			err = apierr.Errorf(apierr.Invalid, "this file is not a Meridian backup; create one with meridian backup")
		}
		return nil, h, err
	}

	name, err := r.ReadString('\n')
	name = strings.TrimSpace(strings.TrimPrefix(name, magic))
	if err == nil && name != format {
		return nil, h, apierr.Errorf(apierr.Invalid, "the backup is in format %.20q, and this version reads format %s; restore it with the version that wrote it, or a later one", name, format)
	}

	var line []byte
	if err == nil {
		line, err = r.ReadSlice('\n')
	}
	if err == nil {
		err = json.Unmarshal(line, &h)
	}
	if err != nil {
		return nil, h, errDamaged
	}

	return r, h, nil
}

// Reader decompresses the content of a backup.
type Reader struct {
	Header
	decoder   *zstd.Decoder
	remaining int64
}

// NewReader reads the header of a backup, and returns a Reader for the content. The caller must read until io.EOF,
// which is returned only if the checksum matches.
func NewReader(in io.Reader) (*Reader, error) {
	r, h, err := readHeader(in)
	if err != nil {
		return nil, err
	}
	zip, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	return &Reader{h, zip, maxContent}, err
}

// Read reads decompressed content.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.decoder.Read(p)
	r.remaining -= int64(n)
	if r.remaining < 0 {
		return 0, apierr.Errorf(apierr.Invalid, "the backup exceeds the limit of %d GiB", maxContent>>30)
	}
	if err != nil && !errors.Is(err, io.EOF) && apierr.KindOf(err) == "" {
		err = errDamaged
	}
	return n, err
}

// Close releases the decompressor's memory.
func (r *Reader) Close() { r.decoder.Close() }

// ReadHeader returns the header of a backup, without verifying the rest of the file.
func ReadHeader(in io.Reader) (Header, error) {
	_, h, err := readHeader(in)
	return h, err
}

// Check reads a backup to its end, verifies its checksum and returns its header.
func Check(in io.Reader) (Header, error) {
	r, h, err := readHeader(in)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	return h, err
}

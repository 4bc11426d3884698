// Package backup is the file that a backup of a cluster is: a line that names the format, one of JSON that says what
// it is a backup of, the content, packed, and a checksum of all that. What the content means is policy/change's.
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

	"github.com/meridian-gtm/meridian/policy"
)

const (
	magic  = "MERIDIAN BACKUP "
	format = "1"

	maxHeader  = 64 << 10
	maxWindow  = 64 << 20 // octets that unpacking may take
	maxContent = 4 << 30  // and give
)

// MaxSize is how large a file may be that is restored, in octets.
const MaxSize = 512 << 20

// Header says what a backup is of.
type Header struct {
	Cluster  string    `json:"cluster"` // its id
	Node     string    `json:"node"`    // that wrote it
	Version  string    `json:"version"` // of the program there
	TakenAt  time.Time `json:"takenAt"`
	Revision uint64    `json:"revision"`
	Feature  int       `json:"feature"` // the level in force
	History  bool      `json:"history"` // the audit is in it, and with that the revisions
	Zones    int       `json:"zones"`
	Records  int       `json:"records"`
	Services int       `json:"services"`
	Secrets  int       `json:"secrets"`
	Lock     *Lock     `json:"lock,omitempty"` // nil: its credentials are sealed with the cluster's key
}

// String names the backup: "of cluster 5c0a at revision 17, taken 2026-01-02T03:04:05Z".
func (h Header) String() string {
	return fmt.Sprintf("of cluster %s at revision %d, taken %s", h.Cluster, h.Revision, h.TakenAt.UTC().Format(time.RFC3339))
}

// Writer packs what is written to it into a backup. Without Close that is not whole.
type Writer struct {
	*zstd.Encoder
	out io.Writer
	sum hash.Hash
}

// NewWriter begins a backup.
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
	w.Encoder, err = zstd.NewWriter(all, zstd.WithEncoderConcurrency(1)) // beside it the node answers queries
	return w, err
}

// Close writes the end, which tells a whole backup from one that was cut off. It does not close what is written to.
func (w *Writer) Close() error {
	if err := w.Encoder.Close(); err != nil {
		return err
	}
	_, err := w.out.Write(w.sum.Sum(nil))
	return err
}

// errDamaged is said of a file that is not as it was written.
var errDamaged = policy.Errorf(policy.Invalid, "the backup is damaged or truncated: its checksum does not match; use another backup")

// summed reads a file up to the checksum at its end, and holds that against what it has read.
type summed struct {
	in  *bufio.Reader
	sum hash.Hash
}

func (s *summed) Read(p []byte) (int, error) {
	ahead, err := s.in.Peek(s.in.Size())
	n := min(len(p), len(ahead)-sha256.Size)
	switch {
	case n > 0:
		copy(p, ahead[:n])
		s.sum.Write(p[:n])
		_, err = s.in.Discard(n)
		return n, err
	case !errors.Is(err, io.EOF):
		return 0, err
	case !bytes.Equal(ahead, s.sum.Sum(nil)):
		return 0, errDamaged
	}
	return 0, io.EOF
}

// open reads the header; what follows is packed.
func open(in io.Reader) (*bufio.Reader, Header, error) {
	var h Header
	r := bufio.NewReaderSize(&summed{bufio.NewReaderSize(in, 128<<10), sha256.New()}, maxHeader)
	first, err := r.Peek(len(magic))
	if string(first) != magic {
		switch {
		case errors.Is(err, errDamaged) && len(first) == 0:
			err = policy.Errorf(policy.Invalid, "the file is empty, or too short for a backup")
		case err == nil || errors.Is(err, io.EOF) || errors.Is(err, errDamaged):
			err = policy.Errorf(policy.Invalid, "this file is not a Meridian backup; create one with meridian backup")
		}
		return nil, h, err
	}
	name, err := r.ReadString('\n')
	if name = strings.TrimSpace(strings.TrimPrefix(name, magic)); err == nil && name != format {
		return nil, h, policy.Errorf(policy.Invalid, "the backup is in format %.20q, and this version reads format %s; restore it with the version that wrote it, or a later one", name, format)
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

// Reader unpacks a backup.
type Reader struct {
	Header
	zip  *zstd.Decoder
	left int64
}

// NewReader reads the header of a backup. Whoever has read the content has to read on to io.EOF, which comes only if all of the file is as it was written.
func NewReader(in io.Reader) (*Reader, error) {
	r, h, err := open(in)
	if err != nil {
		return nil, err
	}
	zip, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	return &Reader{h, zip, maxContent}, err
}

// Read reads the content.
func (r *Reader) Read(p []byte) (int, error) {
	n, err := r.zip.Read(p)
	if r.left -= int64(n); r.left < 0 {
		return 0, policy.Errorf(policy.Invalid, "the backup exceeds the limit of %d GiB", maxContent>>30)
	}
	if err != nil && !errors.Is(err, io.EOF) && policy.KindOf(err) == "" {
		err = errDamaged
	}
	return n, err
}

// Close gives back what unpacking took.
func (r *Reader) Close() { r.zip.Close() }

// ReadHeader says what a file is a backup of, whole or not.
func ReadHeader(in io.Reader) (Header, error) {
	_, h, err := open(in)
	return h, err
}

// Check reads a file to its end, and says what it is a backup of, if it is whole.
func Check(in io.Reader) (Header, error) {
	r, h, err := open(in)
	if err == nil {
		_, err = io.Copy(io.Discard, r)
	}
	return h, err
}

package sidecar

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"
)

// The set-up has the running sidecar check its jobs, because a service may see another machine than a shell does. Each
// connection to the control socket carries one question and its reply, as JSON.

const (
	// runDir has the control socket, unless Config.Dir is set.
	runDir = "/run/meridian-sidecar"

	helloTimeout = 2 * time.Second
	checkTimeout = 3 * time.Minute
)

// A question asks a running sidecar to check a job, or without one only to say who it is.
type question struct {
	Job string `json:"job,omitempty"`
}

// A reply answers a question.
type reply struct {
	Hello
	Finding Finding `json:"finding"`
	Error   string  `json:"error,omitempty"`
}

// A Hello says which sidecar is running.
type Hello struct {
	Process  int    `json:"process"`
	Settings string `json:"settings"` // a hash
}

// socket returns the path of the control socket.
func (c *Config) socket() string {
	if c.Dir == "" {
		return filepath.Join(runDir, "control.sock")
	}
	return filepath.Join(c.Directory(), "control.sock")
}

// hash returns a text that differs between different settings.
func (c *Config) hash() string {
	data, _ := json.Marshal(c) // settings always encode
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

// serveChecks answers on the control socket until ctx is done. The jobs do not need it, so it just returns if the socket
// cannot be created, or belongs to another sidecar.
func (s *Sidecar) serveChecks(ctx context.Context) {
	if _, err := (Service{s.cfg}).Hello(ctx); err == nil {
		return
	}

	_ = os.Remove(s.cfg.socket()) // a killed sidecar leaves it
	if s.cfg.Dir == "" {
		_ = os.Mkdir(runDir, 0o700) // the unit has done so, unless it is that of an earlier release
	}

	listener, err := net.Listen("unix", s.cfg.socket())
	if err != nil {
		return
	}

	defer listener.Close()
	defer context.AfterFunc(ctx, func() { listener.Close() })()

	if os.Chmod(s.cfg.socket(), 0o600) != nil {
		return
	}

	for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
		s.answer(ctx, conn)
	}
}

// answer answers the question on a connection, and closes it.
func (s *Sidecar) answer(ctx context.Context, conn net.Conn) {
	defer conn.Close()

	var q question
	if conn.SetReadDeadline(time.Now().Add(helloTimeout)) != nil || json.NewDecoder(conn).Decode(&q) != nil {
		return
	}

	r := reply{Process: os.Getpid(), Settings: s.cfg.hash()}
	if q.Job != "" {
		var err error
		if r.Finding, err = (Checker{s}).Try(ctx, q.Job); err != nil {
			r.Error = err.Error()
		}
	}
	_ = json.NewEncoder(conn).Encode(r) // the set-up may have been interrupted
}

// A Service is the sidecar that may be running with some settings.
type Service struct{ Config Config }

// Hello returns who is running.
func (s Service) Hello(ctx context.Context) (Hello, error) {
	r, err := s.ask(ctx, question{}, helloTimeout)
	return r.Hello, err
}

// IsCurrent reports whether a sidecar is running with these settings.
func (s Service) IsCurrent(ctx context.Context) bool {
	h, err := s.Hello(ctx)
	return err == nil && h.Settings == s.Config.hash()
}

// Try is like [Checker.Try], but has the running sidecar do it.
func (s Service) Try(ctx context.Context, job string) (Finding, error) {
	r, err := s.ask(ctx, question{Job: job}, checkTimeout)
	if err == nil && r.Error != "" {
		err = errors.New(r.Error)
	}
	return r.Finding, err
}

// ask sends a question, and returns the reply.
func (s Service) ask(ctx context.Context, q question, timeout time.Duration) (r reply, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	conn, err := new(net.Dialer).DialContext(ctx, "unix", s.Config.socket())
	if err != nil {
		return r, err
	}

	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	if err = json.NewEncoder(conn).Encode(q); err == nil {
		err = json.NewDecoder(conn).Decode(&r)
	}
	if err != nil {
		return r, fmt.Errorf("the sidecar did not answer: %w", err)
	}
	return r, nil
}

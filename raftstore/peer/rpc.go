package peer

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// MaxBody is the largest request or response of a call, in bytes.
const MaxBody = 16 << 20

// idleTimeout is how long an unused connection for calls stays open.
const idleTimeout = 30 * time.Second

// callPath is the URL path prefix of calls between members.
const callPath = "/call/"

// calls is the port's RPC client and server. Calls are HTTP requests over mutual TLS.
type calls struct {
	port   *Port
	client atomic.Pointer[http.Transport]
	apart  atomic.Pointer[http.Transport] // for Apart

	mu       sync.RWMutex
	handlers map[string]registered // by name
}

// registered is a call with its handler.
type registered struct {
	Spec
	fn Handler
}

func (c *calls) init(p *Port) {
	c.port = p
	c.handlers = map[string]registered{}
	c.resetClient()
}

// resetClient makes all further calls use new connections.
func (c *calls) resetClient() {
	for _, client := range []*atomic.Pointer[http.Transport]{&c.client, &c.apart} {
		if before := client.Swap(newClient("", c.port.dialScreened)); before != nil {
			before.CloseIdleConnections()
		}
	}
}

// A dialFunc is [Port.dial] or [Port.dialScreened].
type dialFunc func(ctx context.Context, expect, addr, proto string) (*tls.Conn, time.Time, error)

// newClient returns a client for calls to the member expect, or to any member if expect is "".
func newClient(expect string, dial dialFunc) *http.Transport {
	return &http.Transport{
		DialTLSContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			conn, _, err := dial(ctx, expect, addr, protoCall)
			if err != nil {
				return nil, &unsentError{err}
			}
			return &callConn{Conn: withCompression(conn)}, nil // the wrapper hides the ALPN protocol from net/http
		},
		MaxIdleConnsPerHost:    16, // a new connection costs two round trips
		IdleConnTimeout:        idleTimeout,
		DisableCompression:     true,
		MaxResponseHeaderBytes: 16 << 10,
	}
}

func (c *calls) close() {
	c.client.Load().CloseIdleConnections()
	c.apart.Load().CloseIdleConnections()
}

// Register sets the handler of an encoded call; [Handle] is the usual way. It replaces any earlier handler, and nil
// removes it.
func (p *Port) Register(spec Spec, fn Handler) {
	p.calls.mu.Lock()
	defer p.calls.mu.Unlock()
	p.calls.handlers[spec.Name] = registered{spec, fn}
}

// Forwardable reports whether a call was registered with [Spec.Forwardable].
func (p *Port) Forwardable(name string) bool { return p.calls.find(name).Forwardable }

// find returns the call with a name, or the zero value.
func (c *calls) find(name string) registered {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.handlers[name]
}

// Send makes an encoded call to the node at addr; [Ask] is the usual way. If that node rejects the call, the error is its
// apierr.Error. If there is no response, the error is of kind apierr.Unavailable, and [IsUnsent] reports whether the
// request was never sent. Send returns when ctx is done, and takes at most 3 s to connect.
func (p *Port) Send(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
	return callWith(ctx, p.calls.client.Load(), addr, name, body)
}

// Apart returns a sender that shares no connection with [Port.Send]. A call that stalls costs its connection, which on a
// bad link may be impossible to replace.
func (p *Port) Apart() Sender {
	return SenderFunc(func(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
		return callWith(ctx, p.calls.apart.Load(), addr, name, body)
	})
}

func callWith(ctx context.Context, client *http.Transport, addr, name string, body []byte) ([]byte, error) {
	if len(body) > MaxBody {
		return nil, apierr.Errorf(apierr.Invalid, "a request to another node has %d bytes, which is over the limit of %d", len(body), MaxBody)
	}

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+addr+callPath+name, bytes.NewReader(body))
	if err != nil {
		return nil, apierr.Errorf(apierr.Invalid, "the address %q of a node is malformed: %v", addr, err)
	}

	req.Header["User-Agent"] = nil // no member reads it
	res, err := client.RoundTrip(req)
	if err != nil {
		return nil, &CallError{Addr: addr, Name: name, Err: err}
	}
	defer func() { _ = res.Body.Close() }()

	answer, err := io.ReadAll(io.LimitReader(res.Body, MaxBody+1))
	if err != nil {
		return nil, &CallError{Addr: addr, Name: name, Err: err}
	}
	if len(answer) > MaxBody {
		return nil, &CallError{Addr: addr, Name: name, Err: fmt.Errorf("the other node's answer is over %d bytes, the limit for calls between nodes", MaxBody)}
	}
	if res.StatusCode == http.StatusOK {
		return answer, nil
	}
	if ctx.Err() != nil { // the other end may only be reporting the cancellation
		return nil, &CallError{Addr: addr, Name: name, Err: ctx.Err()}
	}

	var refusal apierr.Error
	if json.Unmarshal(answer, &refusal) == nil && refusal.Kind != "" {
		return nil, &refusal
	}
	return nil, &CallError{Addr: addr, Name: name, Err: fmt.Errorf("status %s", res.Status)}
}

// CallError is the error of a call that got no response. Its kind is apierr.Unavailable.
type CallError struct {
	Addr, Name string
	Err        error
}

func (e *CallError) Error() string {
	return fmt.Sprintf("call %s to the node at %s got no answer: %v", e.Name, e.Addr, e.Err)
}

// Unwrap returns both the kind and the cause.
func (e *CallError) Unwrap() []error {
	return []error{apierr.Errorf(apierr.Unavailable, "%s", e.Error()), e.Err}
}

// IsUnsent reports whether a call failed before the other node could have received it, so that it is safe to retry.
func IsUnsent(err error) bool { return errors.As(err, new(*unsentError)) }

// unsentError wraps a failure to connect.
type unsentError struct{ err error }

func (e *unsentError) Error() string { return e.err.Error() }
func (e *unsentError) Unwrap() error { return e.err }

// serveHTTP authorizes an incoming call and passes it to its handler.
func (c *calls) serveHTTP(w http.ResponseWriter, r *http.Request) {
	from := CallerOf(r.Context())
	name, ok := strings.CutPrefix(r.URL.Path, callPath)
	if !c.authorize(w, r, name) {
		return
	}

	if name != StatusName {
		if err := c.port.screen(r.Context(), from.ID); err != nil {
			writeError(w, err)
			return
		}
	}

	call := c.find(name)
	if !ok || call.fn == nil || r.Method != http.MethodPost {
		writeError(w, apierr.Errorf(apierr.NotFound, "this node does not support the call %q; it may be starting, or run the previous release", name))
		return
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxBody))
	if err != nil {
		writeError(w, apierr.Errorf(apierr.Invalid, "the call %q could not be read: %v", name, err))
		return
	}
	if !c.authorize(w, r, name) { // again, because the caller may have held back the body
		return
	}
	if from.Agent && !call.ForAgents {
		writeError(w, apierr.Errorf(apierr.Conflict, "%s is an agent (a member that only runs probes), and the call %q is for nodes only", from.ID, name))
		return
	}

	answer, err := c.callHandler(r.Context(), call.fn, from.ID, name, body)
	if err != nil {
		writeError(w, err)
		return
	}

	w.Header()["Content-Type"] = nil // no member reads these
	w.Header()["Date"] = nil
	_, _ = w.Write(answer) // the caller is gone if this fails
}

// authorize reports whether the caller is still a member, and otherwise sends it the reason.
func (c *calls) authorize(w http.ResponseWriter, r *http.Request, name string) bool {
	p, from := c.port, CallerOf(r.Context())
	behind := p.isLeftBehind(from.ID)

	switch {
	case p.isRemoved(from.ID) && !behind:
		p.noteRemovedCaller(from.ID, r.RemoteAddr)
		w.Header().Set("Connection", "close")
		writeError(w, NotMemberError(from.ID))
	case p.verdict(from) == KeyRefused:
		w.Header().Set("Connection", "close")
		writeError(w, errKeyRefused)
	case behind && name != CallRejoin.Name:
		writeError(w, leftBehindError(from.ID))
	default:
		return true
	}
	return false
}

// callHandler calls fn, and converts a panic into the call's error.
func (c *calls) callHandler(ctx context.Context, fn Handler, from, name string, body []byte) (answer []byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			c.port.log.Error("a call's handler panicked; this is a bug", "call", name, "from", from, "panic", r)
			err = apierr.Errorf(apierr.Unavailable, "call %s failed inside the other node; see its log", name)
		}
	}()
	return fn(ctx, from, body)
}

// writeError sends err to the caller as a apierr.Error in JSON.
func writeError(w http.ResponseWriter, err error) {
	var refusal *apierr.Error
	if !errors.As(err, &refusal) {
		refusal = apierr.Errorf(apierr.Unavailable, "%v", err)
	}

	body, err := json.Marshal(refusal)
	if err != nil { // strings always encode
		body = []byte(`{"kind":"unavailable","message":"an error that cannot be shown"}`)
	}

	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(http.StatusConflict)
	_, _ = w.Write(body)
}

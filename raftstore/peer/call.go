package peer

import (
	"context"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// A Call declares a call between members, with the request In and the reply Out. [Ask] makes it, and [Handle] serves it.
//
// Requests and replies travel as JSON, unless their type has the method MarshalBinary, and its pointer UnmarshalBinary.
//
// Call has no methods, because the compiler would build them again in every package that can reach a call.
type Call[In, Out any] struct{ Spec }

// A Spec is the part of a [Call] that does not depend on its types.
type Spec struct {
	Name      string // on the wire, so it never changes
	ForAgents bool   // agents may make the call, and not only nodes

	// Forwardable lets one node make the call for another. The call must only read, its reply must not depend on the
	// caller, and both of its types must travel as JSON.
	Forwardable bool

	// CheckSize returns an error if a request has too many bytes. Nil allows MaxBody.
	CheckSize func(size int) error
}

// Raw is a request or reply that travels as it is.
type Raw []byte

func (r Raw) MarshalBinary() ([]byte, error) { return r, nil }

// UnmarshalBinary keeps body, which belongs to one call, without copying it.
func (r *Raw) UnmarshalBinary(body []byte) error {
	*r = body
	return nil
}

// None is a request or reply of no bytes. Any that arrive are ignored.
type None struct{}

func (None) MarshalBinary() ([]byte, error) { return nil, nil }
func (*None) UnmarshalBinary([]byte) error  { return nil }

// A Sender carries encoded calls, as [Port.Send] does.
type Sender interface {
	Send(ctx context.Context, addr, name string, body []byte) ([]byte, error)
}

// SenderFunc lets a function be a [Sender].
type SenderFunc func(ctx context.Context, addr, name string, body []byte) ([]byte, error)

// Send calls f.
func (f SenderFunc) Send(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
	return f(ctx, addr, name, body)
}

// ErrBadReply is wrapped by the error of a call whose reply cannot be decoded.
var ErrBadReply = errors.New("an answer that cannot be read")

// Ask makes a call to the member at addr. It fails as [Port.Send] does, or with [ErrBadReply], and then returns the zero
// value.
func Ask[In, Out any](ctx context.Context, s Sender, addr string, call Call[In, Out], in In) (none Out, _ error) {
	var out Out
	if err := Exchange(ctx, s, addr, call.Name, in, &out); err != nil {
		return none, err
	}
	return out, nil
}

// Exchange is [Ask] without its types. It decodes the reply into the pointer out.
func Exchange(ctx context.Context, s Sender, addr, name string, in, out any) error {
	body, err := encode(in)
	if err != nil {
		return err
	}

	answer, err := s.Send(ctx, addr, name, body)
	if err != nil {
		return err
	}

	if err := decode(answer, out); err != nil {
		return fmt.Errorf("the node at %s gives %w: %w", addr, ErrBadReply, err)
	}
	return nil
}

// Handler serves an encoded call. from is the ID of the calling member, taken from its certificate.
type Handler func(ctx context.Context, from string, body []byte) ([]byte, error)

// A Registry holds the handlers of calls, as [Port.Register] does.
type Registry interface {
	Register(spec Spec, fn Handler)
}

// Handle makes serve the handler of a call. from is the ID of the calling member, taken from its certificate.
func Handle[In, Out any](r Registry, call Call[In, Out], serve func(ctx context.Context, from string, in In) (Out, error)) {
	r.Register(call.Spec, func(ctx context.Context, from string, body []byte) ([]byte, error) {
		var in In
		if err := call.readRequest(body, &in); err != nil {
			return nil, err
		}

		out, err := serve(ctx, from, in)
		if err != nil {
			return nil, err
		}
		return encode(out)
	})
}

// readRequest decodes a request into the pointer in, or returns the error for its sender.
func (s Spec) readRequest(body []byte, in any) error {
	if s.CheckSize != nil {
		if err := s.CheckSize(len(body)); err != nil {
			return err
		}
	}

	err := decode(body, in)
	if _, explained := errors.AsType[*apierr.Error](err); err == nil || explained {
		return err
	}
	return apierr.Errorf(apierr.Invalid, "cannot read the request: %v", err)
}

func encode(v any) ([]byte, error) {
	if m, ok := v.(encoding.BinaryMarshaler); ok {
		return m.MarshalBinary()
	}
	return json.Marshal(v)
}

func decode(body []byte, v any) error {
	if u, ok := v.(encoding.BinaryUnmarshaler); ok {
		return u.UnmarshalBinary(body)
	}
	return json.Unmarshal(body, v)
}

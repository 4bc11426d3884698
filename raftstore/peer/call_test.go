package peer

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// wire delivers calls straight to one handler, and records their bytes.
type wire struct {
	handler        Handler
	request, reply string
}

func (w *wire) Register(_ Spec, fn Handler) { w.handler = fn }

func (w *wire) Send(ctx context.Context, _, _ string, body []byte) ([]byte, error) {
	reply, err := w.handler(ctx, "n1", body)
	w.request, w.reply = string(body), string(reply)
	return reply, err
}

// wantBytes makes a call whose handler returns its request, and checks the bytes in both directions.
func wantBytes[T any](t *testing.T, in T, want string) T {
	t.Helper()
	w, call := new(wire), Call[T, T]{Name: "echo"}
	Handle(w, call, func(_ context.Context, _ string, in T) (T, error) { return in, nil })

	out, err := Ask(t.Context(), w, "addr", call, in)
	if err != nil || w.request != want || w.reply != want {
		t.Errorf("%T travels as %q and %q with the error %v, want %q", in, w.request, w.reply, err, want)
	}
	return out
}

func TestCallEncodings(t *testing.T) {
	wantBytes(t, None{}, "")
	wantBytes(t, struct{}{}, "{}")
	wantBytes[*struct{}](t, nil, "null")
	wantBytes(t, []byte("{\xff"), `"e/8="`)
	if got := wantBytes(t, Raw("{\xff"), "{\xff"); string(got) != "{\xff" {
		t.Errorf("the raw reply is %q, want the request", got)
	}
}

func TestBadRequests(t *testing.T) {
	tooLarge := func(size int) error {
		if size > 2 {
			return apierr.Errorf(apierr.TooMany, "too large")
		}
		return nil
	}

	for _, c := range []struct {
		name       string
		spec       Spec
		body, want string // the start of the error, or "" if the handler runs
	}{
		{"empty", Spec{}, "", "cannot read the request"},
		{"malformed", Spec{}, "{", "cannot read the request"},
		{"at the limit", Spec{CheckSize: tooLarge}, "12", ""},
		{"over the limit", Spec{CheckSize: tooLarge}, "123", "too large"},
	} {
		w, served := new(wire), false
		Handle(w, Call[int, None]{c.spec}, func(context.Context, string, int) (None, error) {
			served = true
			return None{}, nil
		})

		_, err := w.Send(t.Context(), "addr", "name", []byte(c.body))
		if served != (c.want == "") || served != (err == nil) || (err != nil && !strings.HasPrefix(err.Error(), c.want)) {
			t.Errorf("%s: served = %t with the error %v, want the error %q", c.name, served, err, c.want)
		}
	}
}

// unsupported is a request whose decoder explains its own refusal.
type unsupported struct{}

func (*unsupported) UnmarshalBinary([]byte) error {
	return apierr.Errorf(apierr.Unsupported, "upgrade this node")
}

// The sender of a change that the leader does not know must learn that, and not that its request was invalid.
func TestDecoderKeepsItsRefusal(t *testing.T) {
	w := new(wire)
	Handle(w, Call[unsupported, None]{}, func(context.Context, string, unsupported) (None, error) { return None{}, nil })

	if _, err := w.Send(t.Context(), "addr", "name", nil); apierr.KindOf(err) != apierr.Unsupported {
		t.Errorf("got the error %v of kind %s, want %s", err, apierr.KindOf(err), apierr.Unsupported)
	}
}

func TestBadReplyIsNotPartlyDecoded(t *testing.T) {
	sender := SenderFunc(func(context.Context, string, string, []byte) ([]byte, error) { return []byte(`[1, "two"]`), nil })
	if got, err := Ask(t.Context(), sender, "addr", Call[None, []int]{}, None{}); got != nil || !errors.Is(err, ErrBadReply) {
		t.Errorf("Ask = %v, %v; want nothing, and ErrBadReply", got, err)
	}
}

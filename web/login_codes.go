package web

import (
	"context"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/internal/login"
)

// A LoginCodeCall asks another node for the request that a login code stands for, or tells it that the code is used.
type LoginCodeCall struct {
	Code string `json:"code"`
	Used bool   `json:"used,omitempty"`
}

// A LoginCodeReply is the request that the code stands for, or nil if the node did not issue that code.
type LoginCodeReply = *login.Request

// ServeLoginCodes answers a call that another node has made through [Config.CallLoginCodes].
func (h *Handler) ServeLoginCodes(_ context.Context, _ string, call LoginCodeCall) (LoginCodeReply, error) {
	return h.server.answerCodeCall(call), nil
}

// answerCodeCall returns this node's request with the call's code, or nil.
func (s *server) answerCodeCall(call LoginCodeCall) *login.Request {
	r := s.logins.codes.Find(call.Code, s.cfg.Now())
	if call.Used {
		s.logins.codes.Remove(call.Code)
	}
	return r
}

// callCodeHolder makes a call to whichever node issued its code, and returns the code's request. The browser and the
// command line need not reach the same node.
func (s *server) callCodeHolder(ctx context.Context, call LoginCodeCall) (*login.Request, *apierr.Error) {
	if r := s.answerCodeCall(call); r != nil {
		return r, nil
	}

	var replies []LoginCodeReply
	var silent []string
	if s.cfg.CallLoginCodes != nil {
		replies, silent = s.cfg.CallLoginCodes(ctx, call)
	}

	for _, r := range replies {
		if r != nil {
			return r, nil
		}
	}

	if len(silent) > 0 {
		return nil, apierr.Errorf(forbidden, "this code is wrong, used or expired, or it is from a node that cannot be reached (%s); check it, or run meridian login again with another node's --addr", strings.Join(silent, ", "))
	}
	return nil, apierr.Errorf(forbidden, "this code is wrong, used or expired; check it, or run meridian login again")
}

package cli

import (
	"context"
	"sync"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// ownership returns a function that reports whether the caller has created a control. A node of version 0.9.0 does not say,
// so its controls must have the caller as their actor.
func ownership(ctx context.Context, conn *cmdutil.Connection) func(api.Control) bool {
	caller := sync.OnceValue(func() string {
		session, _, _ := cmdutil.Decode[api.Session](cmdutil.ReadResponse(conn.GetSession(ctx))) // an unknown caller owns nothing
		return session.Actor
	})

	return func(v api.Control) bool {
		if v.Own != nil {
			return *v.Own
		}
		return v.Drill == "" && v.Actor == caller()
	}
}

package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// This program works with the nodes of its own release and of the one before it. It still sends its requests to an older
// node, because an operator whose upgrade was refused has only this program to inspect, back up and drain with. Such a
// node refuses what it does not know, and the error then names its version as the cause.

// ErrOldNode says that a node is older than the release before this one.
var ErrOldNode = errors.New("the node is too old for this program, which needs version " + feature.PreviousRelease +
	" or later; upgrade the cluster, or use the meridian of the node's version")

// CheckVersion returns an error that wraps [ErrOldNode] if the node says that it is too old. It returns nil if the node
// does not tell. Commands call it where such a node would not refuse a request, but give a misleading result.
func (c *Connection) CheckVersion(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	status, err := FetchCluster(ctx, c)
	if err != nil || status.Feature == nil || slices.Contains(status.Feature.Behind, status.Node) { // its upgrade is not recorded yet
		return nil //nolint:nilerr // the caller has the error that matters
	}

	for _, m := range status.Members {
		if m.Node == status.Node && m.Feature < feature.Previous {
			return fmt.Errorf("%s runs %s: %w", m.Node, cmp.Or(m.Version, "an earlier release"), ErrOldNode)
		}
	}
	return nil
}

// explainOldNode makes c add the node's version to its error, if the node has refused a request as malformed or unknown,
// and is too old.
func (g *GlobalFlags) explainOldNode(c *cobra.Command) {
	run := c.RunE
	if run == nil {
		return
	}

	c.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		end := ExitCodeError{Code: ExitError, Cause: err}
		errors.As(err, &end)
		if end.Cause == nil || errors.Is(end.Cause, ErrOldNode) || g.conn == nil || !g.conn.transport.misunderstood.Load() {
			return err
		}

		if old := g.conn.CheckVersion(cmd.Context()); old != nil {
			return ExitCodeError{Code: end.Code, Cause: errors.Join(end.Cause, old)}
		}
		return err
	}
}

// IsUnknownRequest reports whether err refuses a route, a parameter or a key that the node does not know. If no user has
// written the request, the node is too old. That is the only sign for a token that may not read the cluster's status.
func IsUnknownRequest(err error) bool {
	refusal, ok := errors.AsType[*APIError](err)
	return ok && (refusal.Code == message.NoRoute || message.LegacyUnknownInput(refusal.Detail) ||
		slices.ContainsFunc(refusal.Problems, func(p api.Mistake) bool { return message.LegacyUnknownInput(p.Message) }))
}

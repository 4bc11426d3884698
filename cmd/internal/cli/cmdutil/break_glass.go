package cmdutil

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
)

// BreakGlassFlags holds the flags that let a command act on a single node with that node's own token, while that node
// is behind.
type BreakGlassFlags struct {
	Enabled bool
	file    string
}

// AddFlags adds the flags to a command. If that has --for, it must have been added before.
func (b *BreakGlassFlags) AddFlags(c *cobra.Command) {
	usage := "act on this node only, while it is behind or has no leader"
	if c.Flags().Lookup("for") != nil {
		usage += "; such drains last 24h (--for: less)"
	}

	c.Flags().BoolVar(&b.Enabled, "break-glass", false, usage)
	c.Flags().StringVar(&b.file, "token-file", "", "for --break-glass: path to breakglass.token in the node's data directory")
}

// Apply replaces the user's token in g with the node's break-glass token, if --break-glass is set.
func (b *BreakGlassFlags) Apply(g *GlobalFlags) error {
	switch {
	case !b.Enabled && b.file == "":
		return nil
	case !b.Enabled:
		return errors.New("--token-file requires --break-glass (emergency access to one node while the cluster has no leader); to use an ordinary API token, set MERIDIAN_TOKEN")
	case b.file == "":
		return errors.New("--break-glass needs --token-file with the path to breakglass.token in the node's data directory")
	}

	text, err := ReadTextFile(b.file)
	if err != nil {
		return fmt.Errorf("cannot read the break-glass token: %w", err)
	}

	g.BreakGlass = true
	g.Token = strings.TrimSpace(text)

	// Using the socket next to the token proves that the caller is on the node. There is none for a copied token.
	if at, err := filepath.Abs(filepath.Join(filepath.Dir(b.file), policy.SocketName)); err == nil {
		if f, err := os.Stat(at); err == nil && f.Mode()&os.ModeSocket != 0 {
			g.socket = at
		}
	}
	return nil
}

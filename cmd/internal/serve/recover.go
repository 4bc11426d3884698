package serve

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/internal/setup"
)

// RecoverCommand returns meridian recover, which rebuilds a cluster from one node after the majority is lost.
func RecoverCommand() *cobra.Command {
	var file string
	var yes, dryRun bool
	c := &cobra.Command{
		Use:   "recover --config node.yaml",
		Short: "Rebuild the cluster from one node after losing the majority",
		Long: `Turn one surviving node into a single-node cluster. Use this only when a majority of the
nodes is permanently lost, or when all have stopped at a change that they cannot apply.

  1. Pick the node with the latest changes and stop it.
  2. Run meridian recover on that machine, and on no other.
  3. Start the node. It serves DNS as before and accepts changes again.
  4. Add replacement nodes with meridian join, or with cluster.join and a join token.
     Surviving nodes, and nodes that return with their old data, rejoin automatically.

Recent changes that reached only the lost nodes are gone. The command shows what this node
has and asks you to confirm. It refuses if a reachable node has newer data or the cluster
still works. The old data is kept in before-recovery-TIME in the data directory.

If the nodes only changed addresses, you do not need this. List all their cluster
addresses in each node's cluster.join and start them. Nothing is lost.`,
		Example: "  sudo meridian recover --config /etc/meridian/node.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			loaded, err := loadConfig(file, nil)
			if err != nil {
				return err
			}

			log, err := NewLogger(cmd.ErrOrStderr(), "error")
			if err != nil {
				return err
			}

			loaded.logFallback(log)
			cfg := loaded.cfg

			r, err := node.NewRecovery(cmd.Context(), *cfg, log)
			if err != nil {
				return err
			}
			defer r.Close()

			out := cmd.OutOrStdout()
			warning := printRecoveryStatus(out, cfg, r)
			if yes || dryRun {
				fmt.Fprintln(out, warning)
			}
			if dryRun {
				return nil
			}
			if err := cli.Confirm(cmd, yes, warning); err != nil {
				return err
			}
			if err := r.Run(); err != nil {
				return err
			}

			fmt.Fprintf(out, "Recovered. Start the node now: %s\n", setup.StartCommand(cmd.Context(), file))
			return nil
		},
	}

	c.Flags().StringVarP(&file, "config", "c", "/etc/meridian/node.yaml", "the node's configuration file")
	c.Flags().BoolVar(&dryRun, "dry-run", false, "only show the node's revision and what may be lost")
	c.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return c
}

// printRecoveryStatus prints the node's revision and which members it reaches. It returns the warning that the operator
// must confirm.
func printRecoveryStatus(out io.Writer, cfg *node.Config, r *node.Recovery) string {
	s := r.State()
	fmt.Fprintf(out, "%s is at revision %d, last changed %s.\n", cfg.Node, s.Revision, time.Unix(0, s.Clock).UTC().Format(time.DateTime+" MST"))
	if err := r.Short(); err != nil {
		fmt.Fprintf(out, "Later changes may be missing: %v.\n", err)
	}

	var lost, lostEdges []string
	edges := 0
	for _, m := range r.Others() {
		switch {
		case r.NeedsToken(m.ID):
			fmt.Fprintf(out, "%s missed the last rekey, so it can rejoin only if you start it with a new token in MERIDIAN_TOKEN.\n", m.Node)
			if !m.Edge && !m.Answers {
				lost = append(lost, m.Node)
			}
		case m.Edge && m.Answers:
			edges++
		case m.Edge:
			lostEdges = append(lostEdges, m.Node)
		case m.Answers:
			fmt.Fprintf(out, "%s at %s is reachable and will rejoin automatically.\n", m.Node, m.Cluster)
		default:
			fmt.Fprintf(out, "%s at %s is unreachable.\n", m.Node, m.Cluster)
			lost = append(lost, m.Node)
		}
	}

	if edges > 0 {
		fmt.Fprintf(out, "Edges that are reachable and will rejoin automatically: %d.\n", edges)
	}
	if len(lostEdges) > 0 {
		fmt.Fprintf(out, "Edges that are unreachable: %s. No drain waits for them until they have rejoined.\n", strings.Join(lostEdges, ", "))
	}

	warning := fmt.Sprintf("This is permanent: %s becomes a single-node cluster.", cfg.Node)
	if cfg.Witness {
		warning += " It is a witness, so no member serves DNS until another node joins."
	}
	if len(lost) > 0 {
		warning += fmt.Sprintf(" Recent changes that reached only %s will be lost, even if they were acknowledged.", strings.Join(lost, " and "))
	}
	return warning
}

package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// InitCommand returns meridian init.
func InitCommand() *cobra.Command {
	c := newCommand(&cobra.Command{
		Use:   "init --region REGION",
		Short: "Create a cluster, or print a join token on any of its nodes",
		Long: `Create a cluster. Run this on one machine, and then meridian join on two others.

It writes node.yaml, starts the node, saves a context so that your other commands need no
token, and on a terminal shows the backup passphrase. It prints a join token, which lasts an
hour, and nothing else on standard output. A later run, on any node, creates another only
with --join-token, or on a terminal if it changes no setting.`,
		Example: `  sudo meridian init --region us-east
  sudo meridian init --region us-east --public-address 192.0.2.53 --allow 10.0.0.0/8
  sudo meridian init --join-token   # later, on any node, for another join token
  meridian init --region lab --config node.yaml --data-dir data --dns-port 5300   # without root`,
		Args: cobra.NoArgs,
	}, runInit)

	c.Flags().Bool(joinTokenFlag, false, "print a new join token, even if the cluster exists and this is not a terminal")
	return c
}

const joinTokenFlag = "join-token"

// rejoinHint tells how a machine returns to its cluster.
const rejoinHint = "run sudo meridian init --join-token on any running node, and give its token to meridian join here"

func runInit(m *machine) error {
	if m.cmd.Flags().Changed("token") {
		return errors.New("meridian init creates a new cluster with its own tokens; to use a join token, run meridian join")
	}
	if !m.isMember() && len(m.settings.Join) > 0 {
		return fmt.Errorf("according to %s, this node belongs to the cluster at %s; run meridian join, "+
			"or move the file away to create another cluster", m.file, m.settings.Join[0])
	}
	if !m.isMember() && m.origin != edited {
		m.settings.Backups = true
	}
	if err := m.plan(); err != nil {
		return err
	}

	switch {
	case m.dryRun:
		m.printPlan()
	case m.isMember():
		return initAgain(m)
	default:
		return initCluster(m)
	}
	return nil
}

// initCluster creates a cluster on a machine that has none.
func initCluster(m *machine) error {
	if m.origin == generated || strings.Contains(m.text, headerPrefix) {
		impact := "This machine was set up before, but its data is gone. This creates a new, empty cluster.\n" +
			"To return to the old one instead, " + rejoinHint + "."
		if err := cli.Confirm(m.cmd, m.yes, impact); err != nil {
			return err
		}
	}

	var token joinToken
	err := m.enroll(func(ctx context.Context, e *node.Enrollment) (err error) {
		m.say("Creating a cluster with the node %s at %s.", m.cfg.Node, m.cfg.Cluster.Advertise)
		token, err = bootstrap(ctx, m, e.Config)
		return err
	})
	if err != nil {
		return err
	}

	m.describePassphrase()

	admin, err := node.AdminToken(m.cfg.DataDir)
	if err != nil {
		return err
	}
	m.saveContext(admin)
	m.say("The token in %s/admin.token logs you in to the web UI, at %s (from another machine, through ssh -L).",
		m.cfg.DataDir, localAPI(m.cfg))
	m.say("On every node, root is an admin without a token, as in: %s", m.asAdmin("status"))

	if !host.IsPublic(m.settings.Address) && len(m.settings.Allow) == 0 {
		m.say("note: if your servers have private addresses, run this again with --allow NETWORK before other nodes join.")
	}

	running, err := m.start(clusterSize{voters: 1})
	if err != nil {
		return err
	}
	if running {
		m.pruneContexts(true)
	}

	m.printToken(token)
	m.say("\nThen, on this machine: meridian service create --help")
	return nil
}

// bootstrap runs a node in this process until it has created a cluster and a join token.
func bootstrap(ctx context.Context, m *machine, cfg node.Config) (token joinToken, err error) {
	cfg.Cluster.Bootstrap = true
	cfg.Backup = node.Backup{Disabled: true}         // its files would belong to root
	if cfg.API.Loopback != "" && !cfg.ACMEForDNS() { // it must order no certificate
		cfg.API, cfg.ACME = node.API{Listen: cfg.API.Loopback}, nil
	}

	n, err := node.New(cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return token, err
	}

	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		ended <- n.Run(ctx)
		stop()
	}()

	err = m.await(ctx, func(ctx context.Context) (err error) {
		if err = n.Ready(); err == nil {
			token, err = createJoinToken(ctx, &cfg)
		}
		return err
	})
	if err == nil {
		err = m.fetchPassphrase(ctx, &cfg)
	}

	stop()
	err = cmp.Or(<-ended, err)
	if isConflict(err) { // an empty data directory leaves only this reason
		err = errors.New("a running cluster still counts this machine as a member, so no second one was created; " +
			"to return to it, " + rejoinHint + "\n" +
			"To leave it, run meridian cluster remove on one of its nodes, delete this machine from every cluster.join, " +
			"and reload those nodes. Then wait 30 s, and run this again")
	}
	return token, err
}

// initAgain finishes an interrupted run, and prints a new join token if one is wanted.
func initAgain(m *machine) error {
	if err := m.update(); err != nil {
		return err
	}

	running, err := m.start(clusterSize{})
	if err != nil {
		return err
	}

	admin, err := node.AdminToken(m.cfg.DataDir)
	if err != nil {
		return err
	}
	if running {
		m.pruneContexts(true)
	}
	if admin != "" && !(running && refuses(m.cmd.Context(), m.cfg, admin)) {
		m.saveContext(admin)
	}

	asked, _ := m.cmd.Flags().GetBool(joinTokenFlag)
	watched := m.terminal() != nil && term.IsTerminal(int(os.Stdout.Fd())) // a script's output often ends up in a log
	reconfigured := m.rewrite && m.origin == generated
	switch {
	case asked && !running:
		return errors.New("no join token was created, because that needs a running node; start it, and run this again")
	case !running:
		m.say("For a join token, run meridian init --join-token once the node runs.")
		return nil
	case !asked && (!watched || reconfigured):
		m.say("For a join token, run meridian init --join-token.")
		return nil
	}

	token, err := createJoinToken(m.cmd.Context(), m.cfg)
	if err != nil {
		return fmt.Errorf("cannot create a join token: %w\nRun this on another node. Or create a token with meridian token "+
			"create join --role node --expires-in 1h, and give it to meridian join --peer ADDRESS", err)
	}

	m.printToken(token)
	return nil
}

// printToken prints a join token, and how to use it.
func (m *machine) printToken(token joinToken) {
	token.Backups = m.settings.Backups

	m.say("\nOn each new machine, run sudo meridian join --region REGION, and paste this token.")
	m.say("Keep it secret. It lasts an hour; run meridian init --join-token on any node for another.\n")
	fmt.Fprintln(m.cmd.OutOrStdout(), token.encode())
}

package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

const (
	maxTokenInput = 64 << 10
	newTokenHint  = "sudo meridian init --join-token on any node prints a new one"
)

// JoinCommand returns meridian join.
func JoinCommand() *cobra.Command {
	c := newCommand(&cobra.Command{
		Use:   "join --region REGION",
		Short: "Add this machine to a cluster",
		Long: `Add this machine to the cluster that meridian init created: write node.yaml, start the node,
and wait until it is ready. Three nodes survive the loss of one. To replace a dead node,
join under its name.

If two sites have the same number of nodes, join one more elsewhere with --witness, so that
either site can be lost. A witness votes and probes, but serves no DNS and needs no port 53.
Like any node, it holds all of the cluster's data and keys.

Beyond seven voters, join with --edge. An edge serves every answer, but has no vote, so any
number of edges can be down. It too holds all of the data and keys. To convert a node, stop
it, empty its data directory, and join again under the same name.

The node with the least memory limits what the whole cluster can hold, even if it is a witness
or an edge. If this machine has too little, the command asks you to confirm.

It asks for the token that init printed, or reads it from standard input or --token-file.
The token holds the address of the node that printed it, and its values of --allow and
--reference, which are the defaults here. If that node takes the daily backups that init
schedules, so does this one, unless it is an edge. With --peer, any token with the role node
will do.`,
		Example: `  sudo meridian join --region eu-central
  sudo meridian join --region office --witness
  sudo meridian join --region ap-south --edge
  sudo meridian join --region us-west --public-address 203.0.113.53 --token-file join.token`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 { // it may be the token, so it is not shown
				return errors.New("meridian join takes no arguments; it asks for the token, or reads it from standard input or --token-file")
			}
			return nil
		},
	}, runJoin)

	c.Flags().String("token-file", "", "read the join token from this `file`")
	c.Flags().String("peer", "", "the `address` of a running node to join through (default: the one in the token)")
	return c
}

func runJoin(m *machine) error {
	if m.origin != edited { // before the user is asked for the token
		if err := m.completeSettings(); err != nil {
			return err
		}
	}

	token, err := m.readToken()
	if err != nil {
		return err
	}

	if m.isMember() {
		err = m.checkSameCluster(token)
	} else {
		err = m.useToken(&token)
	}
	if err != nil {
		return err
	}

	if err := m.plan(); err != nil {
		return err
	}
	if m.dryRun {
		m.printPlan()
		return nil
	}

	nodes := 0
	var members []policy.Member
	if m.isMember() {
		err = m.update()
	} else {
		err = m.enroll(func(ctx context.Context, e *node.Enrollment) (err error) {
			m.say("Joining through %s as the node %s at %s.", token.Address, m.cfg.Node, m.cfg.Cluster.Advertise)
			e.Memory = host.AvailableMemory()
			e.TooSmall = func(figures string) error { return m.confirmSmall(ctx, figures) }
			nodes, err = e.Join(ctx, token.Address, token.Secret, func(err error) {
				m.say("Trying for a few more seconds: %v", m.explainRetry(err, token))
			})
			members = e.Members
			return m.explainJoin(err, token)
		})
	}
	if err != nil && nodes > 0 {
		return fmt.Errorf("%w\nThe cluster has admitted this node already, so run this again, "+
			"or sudo meridian cluster remove %s on another node", err, m.cfg.Node)
	}
	if err != nil {
		return err
	}

	size := m.sizeAfterJoin(members)
	if !m.isMember() { // before the start, which may fail
		m.adviseEdge(size)
	}

	running, err := m.start(size)
	if err != nil {
		return err
	}

	if !running {
		m.adviseOnVoters(members)
	}
	if running || !m.isMember() {
		m.pruneContexts(running)
	}
	if !m.isMember() {
		m.say("Commands need no token here, as in: %s", m.asAdmin("status"))
	}
	if !m.isMember() && !m.cfg.Witness && !m.cfg.Edge {
		m.say("If the cluster has zones, correct their nameservers, and then your DNS provider's records:")
		m.say("  %s    # if this node replaces one at another address", m.asAdmin("zone nameservers"))
		m.say("  %s    # if it is an additional node", m.asAdmin("zone nameservers --add "+m.cfg.Node))
	}
	return nil
}

// readToken reads the token from a flag, a file, standard input or the terminal. A member is not asked for one.
func (m *machine) readToken() (joinToken, error) {
	if given, _ := m.cmd.Flags().GetString("token"); given != "" { // a global flag
		return parseToken([]byte(given))
	}

	in := m.cmd.InOrStdin()
	switch file := m.cmd.Flag("token-file").Value.String(); {
	case file != "" && file != "-":
		f, err := os.Open(file)
		if err != nil {
			return joinToken{}, fmt.Errorf("--token-file: %w", err)
		}
		defer f.Close()
		in = f
	case m.isMember() && m.terminal() != nil:
		return joinToken{}, nil
	case m.terminal() != nil:
		return m.askToken()
	default:
		m.say("Reading the join token from standard input, until its end (Ctrl-D).")
	}

	input, err := io.ReadAll(io.LimitReader(in, maxTokenInput))
	if err != nil {
		return joinToken{}, fmt.Errorf("cannot read the join token: %w", err)
	}
	return parseToken(input)
}

// checkSameCluster returns an error if the user seems to want this node in another cluster than its own.
func (m *machine) checkSameCluster(token joinToken) error {
	if token.Cluster == m.clusterID || (token.Cluster == "" && len(m.settings.Join) > 0) {
		return nil
	}
	if token.Secret == "" {
		return errors.New("this machine has created a cluster of its own; to change its settings, run meridian init " +
			"with these flags. If you meant to join another cluster, pass its token with --token-file")
	}
	return fmt.Errorf("this machine is already a node of cluster %s; to give that up and join another, "+
		"stop the node, move the content of %s away, and run this again", m.clusterID, m.settings.DataDir)
}

// useToken checks a token, sets the address to join through, and takes the new node's defaults from it.
func (m *machine) useToken(token *joinToken) error {
	if peer := m.cmd.Flag("peer").Value.String(); peer != "" {
		token.Address = peer
		if !isHostPort(peer) {
			token.Address = net.JoinHostPort(peer, strconv.Itoa(int(defaults.ClusterPort)))
		}
	}

	s := &m.settings
	peer, _ := splitAddress(token.Address)
	expires, now := time.Unix(token.Expires, 0).UTC(), time.Now().UTC()
	switch {
	case token.Secret == "" && token.Address == "" && m.dryRun:
		m.say("note: without the join token or --peer, cluster.join is not filled in.")
		return nil
	case token.Secret == "" && !m.dryRun:
		return errors.New("there is no join token; give it at the prompt, on standard input or with --token-file; " + newTokenHint)
	case token.Address == "":
		return fmt.Errorf("this is not a join token, which begins with %s; %s\n"+
			"To use an API token, name a running node with --peer", tokenPrefix, newTokenHint)
	case token.Expires != 0 && now.After(expires):
		return fmt.Errorf("the join token expired at %s UTC, and this machine's clock says %s; %s",
			expires.Format(time.DateTime), now.Format(time.DateTime), newTokenHint)
	case m.origin == edited && len(s.Join) == 0:
		return fmt.Errorf("%s has been edited, so it is not replaced, and it names no cluster; "+
			"add join: [%q] under cluster, or move the file away", m.file, token.Address)
	case m.origin != edited && host.IsPublic(peer) && !host.IsPublic(s.reachedAt()) && !m.cmd.Flags().Changed("address"):
		return fmt.Errorf("the cluster is at the public address %s, but this machine has the private address %s; "+
			"pass --public-address, or --address %[2]s if the other nodes can reach that", peer, s.reachedAt())
	}

	s.Join = []string{token.Address}
	s.Backups = s.Backups || (token.Backups && m.origin != edited && !s.Edge)
	if s.Allow == nil && !m.cmd.Flags().Changed("allow") {
		s.Allow = token.Allow
	}
	if s.Reference == nil && !m.cmd.Flags().Changed("reference") {
		s.Reference = token.Reference
	}
	return nil
}

// confirmSmall warns that this machine has too little memory for the cluster. It returns an error unless the user
// agrees.
func (m *machine) confirmSmall(ctx context.Context, figures string) error {
	warning := "warning: the node with the least memory limits the whole cluster. With this one, " + figures + "."
	if m.yes {
		m.say("%s", warning)
		return nil
	}

	answer := make(chan error, 1)
	go func() { answer <- cli.Confirm(m.cmd, false, warning) }()

	select {
	case err := <-answer:
		return err
	case <-ctx.Done(): // a signal does not end the read
		return ctx.Err()
	}
}

// explainRetry is like explainJoin for an attempt that is repeated. It gives no advice on a name that may soon be free.
func (m *machine) explainRetry(err error, token joinToken) error {
	if refusal, ok := errors.AsType[*apierr.Error](err); ok && refusal.GetCode() == message.NameAlive {
		return fmt.Errorf("a member %q is in the cluster and alive. If it has just stopped, this one takes its place once the others notice", m.cfg.Node)
	}
	return m.explainJoin(err, token)
}

// explainJoin adds the next step to the error of a join, if there is one.
func (m *machine) explainJoin(err error, token joinToken) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, node.ErrNotCalled):
		return fmt.Errorf("%w\nOpen %s (TCP) to them, or check --public-address, and run this again", err, m.cfg.Cluster.Advertise)
	case apierr.KindOf(err) == apierr.Invalid:
		return fmt.Errorf("%w\nIf the token has expired, was revoked or is from before a rekey, %s", err, newTokenHint)
	case apierr.KindOf(err) == apierr.Conflict && (m.cfg.Witness || m.cfg.Edge): // the cause may be the feature level
		return fmt.Errorf("%w\nIf the name %s is taken, pass another with --name", err, m.cfg.Node)
	case apierr.KindOf(err) == apierr.Conflict:
		return fmt.Errorf("%w\nTo join under another name than %s, pass --name", err, m.cfg.Node)
	case apierr.KindOf(err) == apierr.Unavailable:
		return fmt.Errorf("%w\nCheck that the other nodes run, and that %s is open to this machine", err, token.Address)
	}
	return err
}

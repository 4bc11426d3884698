package setup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

const (
	readyTimeout = 2 * time.Minute
	readyPoll    = 250 * time.Millisecond
	quietWait    = 10 * time.Second // before saying what the command is waiting for
)

// hasUnit reports whether a systemd unit runs the node that file configures, and this user can control it.
func hasUnit(ctx context.Context, file string) bool {
	path, _ := filepath.Abs(file)
	_, err := os.Stat("/run/systemd/system")
	return path == defaultConfigFile && err == nil && os.Geteuid() == 0 && systemctl(ctx, "cat") == nil
}

// StartCommand returns the shell command that starts the node that file configures.
func StartCommand(ctx context.Context, file string) string {
	command := "meridian serve --config " + wording.ShellQuote(file)
	if hasUnit(ctx, file) {
		command = "systemctl start meridian"
	}

	if localadmin.SudoUser() != "" {
		return "sudo " + command
	}
	return command
}

// systemctl runs a command of systemctl on Meridian's unit.
func systemctl(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, "systemctl", append(args, "meridian.service")...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}

// start starts the node and waits until it is ready, or prints how to start it. It reports whether the node runs with
// its present settings. size is that of a new node's cluster.
func (m *machine) start(size clusterSize) (running bool, err error) {
	serve := StartCommand(m.cmd.Context(), m.file)

	switch {
	case m.systemd:
		if err := m.startUnit(); err != nil {
			return false, err
		}
	case !m.isMember():
		m.say("No systemd unit runs this node. Start it now, and keep it running:\n\n  %s\n", serve)
		m.say("Once all nodes run, the cluster has %s", size.describe((size.voters-1)/2))
		return false, nil
	case m.rewrite:
		m.say("Stop the node if it runs, and start it with its new settings:\n\n  %s\n", serve)
		return false, nil
	case !accepts(m.cfg.Cluster.Listen):
		m.say("The node is not running. Start it:\n\n  %s\n", serve)
		return false, nil
	}

	return true, m.awaitReady()
}

// startUnit enables and starts the unit. It disturbs a running node only if its settings have changed.
func (m *machine) startUnit() error {
	if err := systemctl(m.cmd.Context(), "enable"); err != nil {
		return err
	}
	if m.rewrite {
		return systemctl(m.cmd.Context(), "restart")
	}
	return systemctl(m.cmd.Context(), "start")
}

// accepts reports whether something listens at a local address.
func accepts(addr string) bool {
	conn, err := net.DialTimeout("tcp", addr, 5*time.Second)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// awaitReady waits until the node serves and, unless it is an edge, votes. It prints how many nodes may fail.
func (m *machine) awaitReady() error {
	var status policy.ClusterStatus
	err := m.await(m.cmd.Context(), func(ctx context.Context) (err error) {
		if status, err = node.LocalStatus(ctx, *m.cfg); err != nil {
			return err
		}
		return checkVoting(status)
	})
	if isConflict(err) {
		return fmt.Errorf("%w; restart it (under systemd, systemctl restart meridian)", err)
	}
	if err != nil {
		return fmt.Errorf("the node is set up, but not ready: %w\n"+
			"See its log (under systemd, journalctl -u meridian), and run this again to keep waiting", err)
	}

	if isEdge(status) != m.cfg.Edge {
		m.say("warning: the setting edge in %s has no effect, because it does not convert a node that has joined. To convert it, %s.",
			m.file, m.conversion(m.cfg, m.cfg.Edge))
	}

	var size clusterSize
	var members []policy.Member
	for _, member := range status.Members {
		members = append(members, member.Member)
		size.count(member.Member)
		if !member.Reachable && !member.Edge {
			m.say("warning: %s does not answer at %s. Is it running, and is that port open to this machine?", member.Node, member.Cluster)
		}
	}

	for _, a := range status.Coded {
		if a.Code == alarm.FileBroken.Code && slices.Contains(a.Members, m.cfg.Node) {
			m.say("warning: %s", a.Text)
		}
	}

	m.say("%s is ready. The cluster has %s", m.cfg.Node, size.describe(spareVoters(status)))
	m.adviseOnVoters(members)
	return nil
}

// adviseOnVoters says what would stop with a region that holds half of the voters, once all nodes but the edges vote.
// Two voters are on their way to three, which the line about the cluster's size asks for already.
func (m *machine) adviseOnVoters(members []policy.Member) {
	var size clusterSize
	members = slices.Clone(members)
	for i := range members {
		members[i].Voter = willVote(members[i])
		size.count(members[i])
	}

	if risk, ok := health.SiteRiskOf(members); ok && size.voters > 2 {
		m.say("note: %s, so %s.\n%s.", risk.Summary, risk.Effect, risk.Next)
	}
}

// checkVoting returns an error unless the cluster has a leader, and every node that can be reached is a voter
// or an edge.
func checkVoting(status policy.ClusterStatus) error {
	if status.Leader == "" {
		return errors.New("the cluster has no leader; most nodes must run and reach each other's cluster ports " +
			"(if they are lost for good, see meridian recover --help)")
	}

	listed := false
	for _, member := range status.Members {
		listed = listed || member.ID == status.ID
		if member.Reachable && willVote(member.Member) && !member.Voter {
			return fmt.Errorf("%s is still catching up", member.Node)
		}
	}

	if !listed {
		return fmt.Errorf("%s is still catching up", status.Node)
	}
	return nil
}

// await calls check until it succeeds or reports a conflict. After readyTimeout, or once ctx is done, it
// returns the last error.
func (m *machine) await(ctx context.Context, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()

	explain := time.After(quietWait)
	for {
		err := check(ctx)
		if err == nil || isConflict(err) {
			return err
		}

		select {
		case <-ctx.Done():
			return err
		case <-explain:
			deadline, _ := ctx.Deadline()
			m.say("Still waiting, until %s: %v", deadline.UTC().Format("2006-01-02 15:04:05Z"), err)
		case <-time.After(readyPoll):
		}
	}
}

func isConflict(err error) bool { return err != nil && apierr.KindOf(err) == apierr.Conflict }

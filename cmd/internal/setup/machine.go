package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// machine is the state of one run of a command.
type machine struct {
	cmd         *cobra.Command
	file        string // node.yaml
	dryRun, yes bool

	// Set by inspect.
	origin    origin
	old       *node.Config // nil if the file is missing
	text      string       // the configuration; plan replaces it unless it was edited
	settings  settings
	clusterID string // of the data that was here before this run; empty on a new machine
	systemd   bool   // the unit runs this node

	// Set by plan.
	cfg     *node.Config
	rewrite bool // the file must be written

	passphrase string // of the backups of the cluster that this run has created, if it is to be shown
}

// isMember reports whether the machine was a node before this run.
func (m *machine) isMember() bool { return m.clusterID != "" }

// inspect reads the flags, and what is on the machine already.
func (m *machine) inspect() error {
	if err := m.readConfig(); err != nil {
		return err
	}

	m.settings = defaults
	if m.origin == generated || m.origin == edited {
		m.settings = settingsOf(m.old)
	}

	changed, err := m.settings.applyFlags(m.cmd)
	if err != nil {
		return err
	}

	if m.origin == generated { // --data-dir must not orphan its data
		m.clusterID, err = node.ClusterID(m.old.DataDir)
	}
	if err == nil && !m.isMember() {
		m.clusterID, err = node.ClusterID(m.settings.DataDir)
	}

	if m.isMember() && m.old != nil && slices.Contains(changed, "--edge") {
		return fmt.Errorf("this machine is already the node %s, and --edge does not convert a node that has joined; to convert it, %s",
			m.old.Node, m.conversion(m.old, m.settings.Edge))
	}
	if m.origin == edited && len(changed) > 0 {
		return fmt.Errorf("%s has been edited, so it is not replaced, and it disagrees with %s; "+
			"change the file, or move it away", m.file, strings.Join(changed, " and "))
	}

	if m.origin == edited && m.old.Cluster.Bootstrap {
		if !m.isMember() {
			return fmt.Errorf("%s has been edited, so it is not replaced, and its bootstrap: true could create a second "+
				"cluster; remove that setting, or move the file away", m.file)
		}
		m.say("warning: remove bootstrap: true from %s, because it could create a second cluster if the disk is lost.", m.file)
	}

	m.systemd = hasUnit(m.cmd.Context(), m.file)
	return m.unlessHidden(err)
}

// unlessHidden returns err, except that a dry run needs no permission to read the machine's files.
func (m *machine) unlessHidden(err error) error {
	if m.dryRun && errors.Is(err, fs.ErrPermission) {
		m.say("note: assuming a new machine: %v", err)
		return nil
	}
	return err
}

// readConfig reads the configuration file, if there is one.
func (m *machine) readConfig() (err error) {
	if m.file, err = filepath.Abs(m.file); err != nil {
		return err
	}

	data, err := os.ReadFile(m.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return m.unlessHidden(err)
	}

	m.text, m.origin = string(data), originOf(string(data))
	if m.origin == missing {
		return nil
	}

	m.old, err = node.ParseConfig(data, m.file)
	switch {
	case err != nil:
		return fmt.Errorf("%w\nAn edited file is not replaced; correct %s, or move it away", err, m.file)
	case m.old.Role == node.RoleAgent:
		return fmt.Errorf("%s describes an agent; start it with meridian serve, or move the file away", m.file)
	}
	return nil
}

// plan decides on the node's configuration.
func (m *machine) plan() (err error) {
	if m.origin == edited {
		m.cfg = m.old
		if host, _ := splitAddress(m.cfg.Cluster.Advertise); host.IsUnspecified() {
			return fmt.Errorf("other nodes cannot dial %s; set cluster.advertise in %s", m.cfg.Cluster.Advertise, m.file)
		}

		m.say("Using %s as you wrote it.", m.file)
		return nil
	}

	if err := m.completeSettings(); err != nil {
		return err
	}

	s := m.settings
	if m.isMember() && m.old != nil && (s.Name != m.old.Node || s.DataDir != m.old.DataDir) {
		return fmt.Errorf("this machine is already the node %s, with its data in %s; leave out --name and --data-dir",
			m.old.Node, m.old.DataDir)
	}
	if m.systemd && s.DataDir != defaults.DataDir {
		return fmt.Errorf("the systemd unit can write only to %s; leave out --data-dir, and mount your disk there", defaults.DataDir)
	}

	text := s.render()
	m.rewrite, m.text = withHeader(text) != m.text, text
	m.cfg, err = node.ParseConfig([]byte(text), m.file)
	if err != nil || m.dryRun || !m.rewrite {
		return err
	}
	return m.checkCertificate()
}

// completeSettings fills in the settings that come from the machine itself.
func (m *machine) completeSettings() error {
	s := &m.settings
	if s.Region == "" {
		return fmt.Errorf("say which region this machine is in, as in %s --region us-east", m.cmd.CommandPath())
	}

	if s.Name == "" && m.isMember() && m.old != nil {
		s.Name = m.old.Node
	}
	if s.Name == "" {
		host, _ := os.Hostname() // an empty name is refused below
		host, _, _ = strings.Cut(host, ".")
		if setLabel(&s.Name, strings.ToLower(host)) != nil {
			return fmt.Errorf("the host name %q cannot name a node; pass a name, as in --name ns1", host)
		}
	}

	if s.Address.IsValid() {
		return nil
	}

	all, err := host.InterfaceAddresses()
	if err != nil {
		return fmt.Errorf("cannot list this machine's addresses: %v; pass --address", err)
	}

	s.Address, err = chooseAddress(host.BestAddresses(all, s.Public), m.ask)
	if s.Public == s.Address {
		s.Public = netip.Addr{}
	}
	return err
}

// printPlan prints the result of a dry run: node.yaml, without the proxy's password.
func (m *machine) printPlan() {
	text := strings.TrimSpace(m.text)
	if proxy := m.cfg.Proxy; proxy != nil {
		u, _ := url.Parse(proxy.URL) // it has been validated
		text = strings.ReplaceAll(text, proxy.URL, u.Redacted())
	}

	fmt.Fprintf(m.cmd.OutOrStdout(), "# %s\n%s\n", m.file, text)
	m.say("Dry run: nothing was changed.")
}

// enroll has prepare write a new node's data. If that succeeds, it saves the configuration and then the data, so that
// the data never meets the package's bootstrap setting.
func (m *machine) enroll(prepare func(context.Context, *node.Enrollment) error) error {
	if err := checkWritable(m.file); err != nil && m.rewrite {
		return err
	}

	return m.interruptibly(func(ctx context.Context) error {
		e, err := node.NewEnrollment(*m.cfg)
		if err != nil {
			return err
		}
		defer e.Close()

		if m.systemd { // without data it keeps restarting, and takes the ports
			if err := systemctl(ctx, "stop"); err != nil {
				return err
			}
		}

		if err := m.checkListeners(nil); err != nil {
			return err
		}
		if err := prepare(ctx, e); err != nil {
			return err
		}
		if err := m.saveConfig(); err != nil {
			return err
		}
		if err := e.Commit(); err != nil {
			return err
		}

		m.describeBackups()
		return nil
	})
}

// update saves the changed settings of an existing node, if there are any and the user agrees.
func (m *machine) update() error {
	m.say("This machine is already a node of cluster %s.", m.clusterID)
	if !m.rewrite {
		return nil
	}

	impact := fmt.Sprintf("This needs a restart of the node, and changes %s to:\n\n%s", m.file, m.text)
	if m.old != nil {
		if err := m.checkListeners(listeners(m.old)); err != nil {
			return err
		}

		if m.cfg.Witness && !m.old.Witness {
			impact += "\nThe node stops serving DNS. First take it out of your zones (meridian zone nameservers --remove " +
				m.cfg.Node + ") and their delegations, and wait for the TTL of those NS records."
		}

		ctx, cancel := context.WithTimeout(m.cmd.Context(), quietWait)
		defer cancel()
		if status, err := node.LocalStatus(ctx, *m.old); err == nil && !isEdge(status) && spareVoters(status) < 1 {
			impact += "\nThe cluster has no node to spare, so it takes no changes until this one is back."
		}
	}

	if err := cli.Confirm(m.cmd, m.yes, impact); err != nil {
		return err
	}
	return m.saveConfig()
}

// saveConfig writes the configuration file, unless it stays as it is.
func (m *machine) saveConfig() error {
	if !m.rewrite {
		return nil
	}
	if err := writeConfig(m.file, withHeader(m.text)); err != nil {
		return err
	}

	m.say("Wrote %s.", m.file)
	m.describeHTTPS()
	if addr := m.settings.reachedAt(); !host.IsPublic(addr) && !addr.IsLoopback() && !m.cfg.Witness {
		m.say("note: the Internet cannot reach %s. If this machine is behind NAT, run this again with --public-address.", addr)
	}
	return nil
}

// checkListeners returns an error if the node could not open one of its sockets, other than those that it holds.
func (m *machine) checkListeners(held []listener) error {
	all := listeners(m.cfg)
	for i, l := range all {
		for _, other := range all[:i] {
			if other.network == l.network && other.addr == l.addr {
				return fmt.Errorf("--%s and --%s both use %s; choose another port for one", other.flag, l.flag, l.addr)
			}
		}

		if slices.Contains(held, l) {
			continue
		}
		if err := l.check(); err != nil {
			return err
		}
	}
	return nil
}

// listeners returns the sockets of a node.
func listeners(cfg *node.Config) (list []listener) {
	for _, addr := range cfg.DNS.Listen {
		list = append(list, listener{"udp", addr, "dns-port"}, listener{"tcp", addr, "dns-port"})
	}
	if cfg.API.Loopback != "" {
		list = append(list, listener{"tcp", cfg.API.Listen, "https-port"})
	}

	api := cmp.Or(cfg.API.Loopback, cfg.API.Listen)
	return append(list, listener{"tcp", cfg.Cluster.Listen, "cluster-port"}, listener{"tcp", api, "api-port"})
}

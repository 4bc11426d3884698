package setup

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// sharedHelp ends the help of both commands.
const sharedHelp = `

Open port 53 (UDP and TCP) to everyone, and TCP port 7300 to the other nodes. The node
listens on one address, so a stub resolver such as systemd-resolved can stay. Without the
systemd unit, the command prints how to start the node.

The web UI and API listen on 127.0.0.1. To serve them to other machines as well, pass
--https NAME --acme-agree-terms, or --https-cert and --https-key.

Running it again is harmless. Flags that you leave out keep their values, and you are asked
before one changes. A node.yaml that you have edited is used as it is, and never replaced.`

// apiFlags are the flags that every command gets for calling the API, and that mean nothing here.
var apiFlags = []string{"addr", "ca", "context", "output", "request-id"}

// newCommand adds the flags that init and join share to c, and makes it call run.
func newCommand(c *cobra.Command, run func(*machine) error) *cobra.Command {
	m := &machine{cmd: c}
	c.Long += sharedHelp
	runLocally(c, func() error {
		err := m.inspect()
		if err == nil {
			err = run(m)
		}
		if errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0 {
			return fmt.Errorf("%w\nUse sudo. To run a node as yourself, pass --config, --data-dir and --dns-port", err)
		}
		return err
	})

	flags := c.Flags()
	flags.SortFlags = false
	for _, flag := range settingFlags {
		switch {
		case flag.only != "" && flag.only != c.Name():
		case flag.list:
			flags.StringSlice(flag.name, nil, flag.usage)
		case flag.boolean:
			flags.Bool(flag.name, false, flag.usage)
		default:
			flags.String(flag.name, "", flag.usage)
		}
	}

	flags.StringVarP(&m.file, "config", "c", defaultConfigFile, "the node's configuration `file`")
	flags.BoolVar(&m.dryRun, "dry-run", false, "print what would be written, and change nothing")
	flags.BoolVarP(&m.yes, "yes", "y", false, "skip the confirmation prompt")
	return c
}

// runLocally makes c call run, and hide and refuse the flags for calling the API.
func runLocally(c *cobra.Command, run func() error) {
	c.SetHelpFunc(func(c *cobra.Command, args []string) {
		for _, name := range append(apiFlags, "token", "verbose") {
			c.Flag(name).Hidden = true
		}
		c.Root().HelpFunc()(c, args)
	})

	c.RunE = func(*cobra.Command, []string) error {
		for _, name := range apiFlags {
			if c.Flags().Changed(name) {
				return fmt.Errorf("%s sets up this machine, and takes no --%s; see its --help", c.CommandPath(), name)
			}
		}
		return run()
	}
}

// say prints a line for the user. Standard output is kept for the join token and for dry runs.
func (m *machine) say(format string, args ...any) {
	fmt.Fprintf(m.cmd.ErrOrStderr(), format+"\n", args...)
}

// terminal returns standard input if it is a terminal, or nil.
func (m *machine) terminal() *os.File {
	if f, ok := m.cmd.InOrStdin().(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		return f
	}
	return nil
}

// ask reads a line from the terminal. Without one, it returns an error.
func (m *machine) ask(prompt string) (string, error) {
	if m.terminal() == nil {
		return "", errors.ErrUnsupported
	}

	fmt.Fprint(m.cmd.ErrOrStderr(), prompt)
	line, err := bufio.NewReader(m.terminal()).ReadString('\n')
	return strings.TrimSpace(line), err
}

// interruptibly calls fn with a context that a signal cancels, so that it can clean up.
func (m *machine) interruptibly(fn func(context.Context) error) error {
	ctx, stop := signal.NotifyContext(m.cmd.Context(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()

	err := fn(ctx)
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted; run the command again to finish")
	}
	return err
}

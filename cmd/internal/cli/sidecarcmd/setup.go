package sidecarcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// setupCommand returns meridian sidecar setup.
func setupCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	s := &setup{}
	c := &cobra.Command{
		Use:   "setup --addr URL,URL,URL",
		Short: "Equip this server with a sidecar",
		Long: `Find this server's address, web server and access log, write ` + defaultFile + `,
start the service, and check each job. It edits none of your files, and prints the one line
that the web server's configuration needs. Once that is there, it reloads the web server.

The running service makes the checks, by their effect. It looks for a marked request in the
logs, and has the web server close its connections for up to 15 s, as in a drain.

It asks for the token, or reads it from standard input or --token-file. --addr lists the API
addresses of all nodes, because a node can fail together with its region.

Flags override what it finds, and the value none switches a job off, as in --log none. Run it
again to change a setting or to repeat the checks. It exits with 1 if a step of a job fails, and
only warns if a job has no effect.`,
		Example: `  sudo meridian sidecar setup --addr https://ns1.example.com,https://ns2.example.com
  sudo meridian sidecar setup --addr "$NODES" --pool web --token-file sidecar.token
  sudo meridian sidecar setup --load`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 { // it may be the token, so it is not shown
				return errors.New("meridian sidecar setup takes no arguments; it asks for the token, or reads it from standard input or --token-file")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			s.cmd = cmd
			if s.settings, err = readSettings(cmd, g, false); err != nil {
				return err
			}
			return s.run(cmd.Context())
		},
	}

	c.Flags().StringVar(&s.tokenFile, "token-file", "", "read the token from this `file`, or with - from standard input")
	c.Flags().BoolVar(&s.dryRun, "dry-run", false, "show what was found, and change nothing")
	c.Flags().BoolVarP(&s.yes, "yes", "y", false, "ask for no confirmation, and do not wait for the web server's line")
	return c
}

// setup is one run of meridian sidecar setup.
type setup struct {
	settings
	cmd         *cobra.Command
	tokenFile   string
	dryRun, yes bool

	reboots bool // the server may drain itself for a reboot
}

func (s *setup) say(format string, args ...any) {
	fmt.Fprintf(s.cmd.OutOrStdout(), format+"\n", args...)
}

// isInteractive reports whether somebody can be asked.
func (s *setup) isInteractive() bool { return !s.yes && cmdutil.IsTerminal(s.cmd.InOrStdin()) }

// ask returns the answer to a question on the terminal.
func (s *setup) ask(question string) (string, error) {
	fmt.Fprint(s.cmd.ErrOrStderr(), question)
	answer, err := bufio.NewReader(s.cmd.InOrStdin()).ReadString('\n')
	return strings.TrimSpace(answer), err
}

// run takes the steps in order. It changes nothing until the cluster has accepted the settings.
func (s *setup) run(ctx context.Context) error {
	if err := s.complete(ctx); err != nil {
		return err
	}

	checker, err := sidecar.NewChecker(s.Config)
	if err != nil {
		return err
	}

	warnings, err := checker.Admission(ctx)
	if err != nil {
		return err
	}

	s.show(ctx, checker)
	s.showOtherLogs(ctx)
	cmdutil.PrintWarnings(s.cmd.OutOrStdout(), warnings)
	if s.dryRun {
		return s.preview(ctx, checker)
	}
	if err := s.confirm(); err != nil {
		return err
	}

	running, err := s.start(ctx)
	if err != nil {
		return err
	}

	s.awaitLine(ctx)
	return s.check(ctx, checker, running)
}

// preview ends a dry run with the checks that change nothing.
func (s *setup) preview(ctx context.Context, checker sidecar.Checker) error {
	if s.Has(feed.JobLogs) {
		if _, err := checker.Check(ctx, feed.JobLogs, false); err != nil {
			return err
		}
	}

	s.showLine(ctx)
	s.say("\nNothing was changed.")
	return nil
}

// show prints the settings.
func (s *setup) show(ctx context.Context, checker sidecar.Checker) {
	id, _ := s.Identity() // the checker has it
	row := func(name, value string) { s.say("  %-10s %s", name, value) }

	s.say("The sidecar's settings:")
	row("server", id.Server)
	row(feed.JobLogs, orOff(strings.Join(s.Logs, ", "), "--log FILE"))

	closing := ""
	if s.Has(feed.JobClose) {
		closing = fmt.Sprintf("%s, with: %s", cmp.Or(s.WebServer, "your server"), s.Web().Method(ctx))
	}
	row(feed.JobClose, orOff(closing, "--web-server or --close-command"))

	registration := ""
	if s.Has(feed.JobRegister) {
		registration = fmt.Sprintf("as %s in %s, until the machine shuts down", id.Name, strings.Join(s.Pools, ", "))
	}
	row(feed.JobRegister, orOff(registration, "--pool POOL"))

	load := ""
	if s.Load {
		load = "requests per second"
	}
	row(feed.JobLoad, orOff(load, "--load"))

	var problem string
	switch s.reboots, problem = checker.Reboot(ctx); {
	case s.reboots && problem != "":
		row(feed.JobReboot, "drains the server at shutdown, but not in every pool: "+problem)
	case s.reboots:
		row(feed.JobReboot, "drains the server at shutdown, until it is back")
	case problem != "":
		row(feed.JobReboot, orOff("", problem))
	}
}

// showOtherLogs names the web server's logs that the file of settings lacks, such as that of a site that was added later.
func (s *setup) showOtherLogs(ctx context.Context) {
	if s.given["log"] || len(s.stored.Logs) == 0 || s.WebServer == "" {
		return
	}

	others := s.Web().Survey(ctx).Logs
	for _, entry := range s.Logs {
		_, log := sidecar.SplitLog(entry)
		others = slices.DeleteFunc(others, func(other string) bool { return other == log })
	}
	if len(others) == 0 {
		return
	}

	var flags strings.Builder
	for _, log := range slices.Concat(s.Logs, others) {
		flags.WriteString(" --log " + wording.ShellQuote(log))
	}
	s.say("%s also writes %s. If the followed logs lack those requests, run this again with:%s", s.WebServer, strings.Join(others, ", "), &flags)
}

// orOff returns the description of a job, or if that is empty, how to switch it on.
func orOff(text, flags string) string {
	if text == "" {
		return "off (" + flags + ")"
	}
	return text
}

// confirm asks whether the settings of a new sidecar are right.
func (s *setup) confirm() error {
	if s.hasFile || !s.isInteractive() {
		return nil
	}

	answer, err := s.ask("Continue? [Y/n] ")
	if answer = strings.ToLower(answer); err != nil || (answer != "" && answer != "y" && answer != "yes") {
		return errors.New("cancelled; nothing was changed. To correct a setting, see meridian sidecar setup --help")
	}
	return nil
}

// start writes the files and starts the service, or says how to. It reports whether the sidecar runs with these settings.
func (s *setup) start(ctx context.Context) (running bool, _ error) {
	if s.Has(feed.JobClose) || s.Dir != "" { // which then has the control socket
		if err := s.Web().Prepare(); err != nil {
			return false, withSudoHint(err)
		}
	}

	changed, err := s.save()
	if err != nil {
		return false, err
	}
	if changed {
		s.say("Wrote %s.", s.file)
	}

	if !hasUnit(ctx, s.file) {
		command := "meridian sidecar"
		if s.file != defaultFile {
			command += " --config " + wording.ShellQuote(s.file)
		}
		s.say("No systemd unit runs this sidecar. Start or restart it yourself, and keep it running:\n\n  %s", command)
		return false, nil
	}

	// Only a restart shows what the unit allows now. It would interrupt the closing of connections, though.
	before, _ := s.service().Hello(ctx) // none may be running
	restart := changed || s.Has(feed.JobRegister) || !s.Web().IsToldToClose() || !s.service().IsCurrent(ctx)
	if running, err = startUnit(ctx, restart); running {
		if restart {
			s.awaitService(ctx, before)
		}
		s.say("The service %s is running.", unit)
	} else if err == nil {
		s.say("The service %s starts once the machine has booted.", unit)
	}
	return running, err
}

// showLine prints the line that the web server's configuration needs, unless it is in place.
func (s *setup) showLine(ctx context.Context) {
	web := s.Web()
	if !web.NeedsLine() || (web.CanInspect() && web.Inspect(ctx) == nil) {
		return
	}

	line, where := web.Line()
	s.say("\nAdd this line to %s of %s:\n\n  %s", where, cmp.Or(web.Config, web.Kind), line)
}

// awaitLine prints the line, and on a terminal waits until it is in place.
func (s *setup) awaitLine(ctx context.Context) {
	isMissing := func() bool { return errors.Is(s.Web().Inspect(ctx), webserver.ErrNotIncluded) }

	s.showLine(ctx)
	for question := "\nPress Enter once it is there, or type skip: "; s.isInteractive() && isMissing(); {
		if answer, err := s.ask(question); err != nil || answer != "" {
			return
		}
		question = "It is not there yet. Press Enter to look again, or type skip: "
	}
}

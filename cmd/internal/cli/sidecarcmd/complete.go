package sidecarcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// complete asks for and finds the settings that are missing, and validates the result.
func (s *setup) complete(ctx context.Context) error {
	if err := s.askAddresses(); err != nil {
		return err
	}

	greeting, err := s.greet(ctx)
	if err != nil {
		return err
	}
	if list, _ := cmdutil.ParseAddresses(s.Addr); len(list) == 1 && greeting.Members > 1 {
		s.say("warning: --addr has one address. Unless that leads to every node, list them all, because a node can fail together with its region.")
	}

	if err := s.findServer(ctx, greeting); err != nil {
		return err
	}

	s.makePathsAbsolute()
	if err := s.findWebServer(ctx); err != nil {
		return err
	}

	if s.Jobs() == nil {
		return errors.New("found no nginx, HAProxy or Caddy, so the sidecar would have no job; give it one with --log, --web-server, --close-command or --pool")
	}

	for _, entry := range s.Logs {
		if _, log := sidecar.SplitLog(entry); log == logfeed.Stdin {
			return errors.New("a service has no standard input; give --log a file, or journal:UNIT")
		}
	}
	return s.Validate()
}

// askAddresses asks for the addresses of the API, unless they are known.
func (s *setup) askAddresses() error {
	if s.Addr == "" && s.isInteractive() {
		s.Addr, _ = s.ask("The API addresses of all nodes, separated by commas: ")
	}
	if s.Addr == "" {
		return errors.New("--addr is required; list the API addresses of all nodes, as in --addr https://ns1.example.com,https://ns2.example.com")
	}

	list, err := cmdutil.ParseAddresses(s.Addr)
	for _, u := range list {
		if u.Scheme == "http" && !strings.Contains(s.Addr, "http://") && !net.ParseIP(u.Hostname()).IsLoopback() && u.Hostname() != "localhost" {
			return fmt.Errorf("--addr %s would send the token in the clear; begin it with https://, or with http:// if you mean that", u.Host)
		}
	}
	return err
}

// greet reads the token if necessary, and tries it. If the one in the file is refused, it asks for another.
func (s *setup) greet(ctx context.Context) (sidecar.Greeting, error) {
	if s.tokenFile == "" && s.Token != "" {
		greeting, err := sidecar.Greet(ctx, s.Config)
		if !errors.Is(err, sidecar.ErrTokenRefused) || s.Token != s.stored.Token {
			return greeting, err
		}
		s.say("The token in %s is unknown, revoked or expired.", s.file)
	}

	if err := s.readToken(); err != nil {
		return sidecar.Greeting{}, err
	}
	return sidecar.Greet(ctx, s.Config)
}

// readToken reads the token from a file, standard input or the terminal.
func (s *setup) readToken() (err error) {
	var text string
	if file := cmp.Or(s.tokenFile, "-"); file == "-" && cmdutil.IsTerminal(s.cmd.InOrStdin()) {
		text, err = cmdutil.PromptHidden(s.cmd, "Paste the token with the role sidecar (it is not shown)")
	} else {
		text, err = cmdutil.ReadSecretValue(s.cmd, file)
	}
	if err != nil && !errors.Is(err, cmdutil.ErrEmptySecret) {
		return fmt.Errorf("cannot read the token: %w", err)
	}

	s.Token = strings.Trim(strings.TrimSpace(text), "\"'`")
	if s.Token == "" {
		return errors.New("there is no token; give it at the prompt, on standard input or with --token-file. An admin can create one with: meridian token create NAME --role sidecar --scope region/NAME")
	}
	return nil
}

// findServer sets the server, unless it is given or registers itself. Such a server finds its address at each start, so
// that the machine's image can be copied.
func (s *setup) findServer(ctx context.Context, greeting sidecar.Greeting) (err error) {
	switch {
	case s.Server != "":
		return nil
	case len(s.Pools) == 0:
		s.Server, err = greeting.FindServer(ctx)
		return err
	}

	id, err := s.Identity()
	if err != nil {
		return err
	}
	return greeting.CheckReachable(id)
}

// makePathsAbsolute resolves the paths that the user may have typed relative to the working directory.
func (s *setup) makePathsAbsolute() {
	absolute := func(path string) string {
		if abs, err := filepath.Abs(path); err == nil && path != "" {
			return abs
		}
		return path
	}

	s.CA = absolute(s.CA)
	s.WebServerConfig = absolute(s.WebServerConfig)
	s.Dir = absolute(s.Dir)

	s.Logs = slices.Clone(s.Logs)
	for i, entry := range s.Logs {
		if _, log := sidecar.SplitLog(entry); log != logfeed.Stdin && !strings.HasPrefix(log, logfeed.JournalPrefix) {
			s.Logs[i] = strings.TrimSuffix(entry, log) + absolute(log)
		}
	}
}

// findWebServer fills in the web server and its logs. Once there is a file, it takes only a server that was just named, so
// that the job close stays off.
func (s *setup) findWebServer(ctx context.Context) error {
	named := s.given["web-server"] || s.given["web-server-config"]
	wantsServer := (named && (s.WebServer != "" || s.WebServerConfig != "")) || (!s.hasFile && !named && s.CloseCommand == "")
	wantsLogs := s.Logs == nil
	if !wantsServer && !wantsLogs {
		return nil
	}

	found := slices.DeleteFunc(webserver.Find(ctx), func(f webserver.Found) bool {
		return (s.WebServer != "" && f.Kind != s.WebServer) || (s.WebServerConfig != "" && f.Config != s.WebServerConfig)
	})
	if len(found) == 0 && s.WebServerConfig != "" {
		found = []webserver.Found{{Server: s.Web()}}
	}

	switch {
	case len(found) > 1 && wantsServer:
		return severalServersError(found)
	case len(found) != 1:
		return nil
	}

	if wantsServer {
		s.WebServer = found[0].Kind
		s.WebServerConfig = found[0].Config
	}
	if wantsLogs {
		s.findLogs(ctx, found[0])
	}
	return nil
}

// findLogs sets the logs to those of a web server, or says that it has none.
func (s *setup) findLogs(ctx context.Context, web webserver.Found) {
	switch survey := web.Survey(ctx); {
	case len(survey.Logs) > 0:
		s.Logs = survey.Logs
	case survey.InJournal && web.Unit != "":
		s.Logs = []string{logfeed.JournalPrefix + web.Unit}
	default:
		s.say("warning: found no access log of %s. Switch one on and run this again, or name it with --log.", web.Kind)
	}
}

// severalServersError returns the error that has the user choose a web server.
func severalServersError(found []webserver.Found) error {
	var choices strings.Builder
	for _, f := range found {
		fmt.Fprintf(&choices, "\n--web-server %s --web-server-config %s", f.Kind, wording.ShellQuote(f.Config))
	}
	return fmt.Errorf("this machine has several web servers; choose the one that clients connect to, or --web-server none:%s", &choices)
}

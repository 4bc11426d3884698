package setup

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// saveContext saves the admin token for the user who ran the command. The cluster works without that, so a failure is
// only a warning.
func (m *machine) saveContext(token string) {
	var name, previous string
	err := localadmin.AsInvoker(func() (err error) {
		if !servesHTTP(m.cfg) {
			return errors.New("the API uses TLS, so its address must be a name from its certificate")
		}
		name, previous, err = cli.SaveContext("http://"+localAPI(m.cfg), token)
		return err
	})

	switch {
	case err != nil:
		m.say("warning: no context was saved: %v\nRun commands as in: %s", err, m.asAdmin("status"))
	case name != "" && previous != "":
		m.say("Saved the admin token in your context %s, and switched to it. To go back: meridian context use %s",
			name, wording.ShellQuote(previous))
	case name != "":
		m.say("Saved the admin token in your context %s. Other commands need neither a token nor sudo.", name)
	}

	for _, variable := range []string{"MERIDIAN_ADDR", "MERIDIAN_TOKEN", "MERIDIAN_CONTEXT"} {
		if name != "" && os.Getenv(variable) != "" {
			m.say("note: %s overrides that context, so unset it.", variable)
		}
	}
}

// pruneContexts removes the contexts that an earlier init saved, if the running node refuses their tokens. A node that
// does not run yet cannot tell, so it only names them.
func (m *machine) pruneContexts(running bool) {
	var removed []string
	err := localadmin.AsInvoker(func() (err error) {
		removed, err = cli.PruneContexts("http://"+localAPI(m.cfg), func(name, token string) bool {
			if !running {
				m.say("note: if your context %s is from another cluster, run: meridian context remove %[1]s", name)
			}
			return running && refuses(m.cmd.Context(), m.cfg, token)
		})
		return err
	})

	if err == nil && len(removed) > 0 {
		m.say("Removed your context %s, whose token this cluster does not accept.", strings.Join(removed, " and "))
	}
}

// asAdmin returns the command line that runs a command on this node without a token.
func (m *machine) asAdmin(command string) string {
	line := "meridian " + command
	if os.Geteuid() == 0 {
		line = "sudo " + line
	}

	if path, _ := filepath.Abs(socketPath(m.cfg)); m.file != defaultConfigFile {
		socket := url.URL{Scheme: "unix", Path: path, OmitHost: true}
		line += " --addr " + wording.ShellQuote(socket.String())
	}
	return line
}

// servesHTTP reports whether the address from localAPI takes plain HTTP.
func servesHTTP(cfg *node.Config) bool { return cfg.API.Loopback != "" || !cfg.HTTPS() }

// localAPI returns the host and port at which this machine reaches its node's API.
func localAPI(cfg *node.Config) string {
	host, port, _ := net.SplitHostPort(cmp.Or(cfg.API.Loopback, cfg.API.Listen)) // it is valid
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

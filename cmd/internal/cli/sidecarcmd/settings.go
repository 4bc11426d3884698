package sidecarcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar"
	"github.com/meridian-gtm/meridian/policy/document"
)

const (
	defaultFile = "/etc/meridian/sidecar.yaml"
	fileHeader  = "# meridian sidecar --help explains these settings. After a change, run: systemctl restart meridian-sidecar\n" +
		"# meridian sidecar setup keeps the settings, but not your comments.\n"

	// none, as the value of a flag or variable, clears a setting.
	none = "none"
)

// settings are a sidecar's settings, and where they came from.
type settings struct {
	sidecar.Config

	file    string
	hasFile bool
	stored  sidecar.Config  // what the file has
	given   map[string]bool // the flags that were given, or whose variables were set
}

// addSettingFlags adds a flag for each setting that has no global one.
func addSettingFlags(f *pflag.FlagSet) {
	f.String("config", "", "the `file` of settings (default "+defaultFile+")")
	bindFlags(f, new(sidecar.Config))
}

// bindFlags defines flags that change c, and leaves it as it is.
func bindFlags(f *pflag.FlagSet, c *sidecar.Config) {
	f.StringVar(&c.Server, "server", c.Server, "this server's `address`, hostname or POOL/NAME; join two addresses with + (default: the machine's)")

	f.StringArrayVar(&c.Logs, "log", c.Logs, "an access log: a `file`, journal:UNIT or - for standard input; SERVICE= before it if it is for one service (repeatable)")
	f.StringArrayVar(&c.IgnorePaths, "ignore-path", c.IgnorePaths, "leave out requests for this `path`, such as other health checks (repeatable)")
	f.BoolVar(&c.Load, "load", c.Load, "report the rate of requests as the server's load")
	f.BoolVar(&c.NoMarkedRequests, "no-marked-requests", c.NoMarkedRequests, "send this server no requests; a quiet log is then trusted without proof that it is live")

	f.StringVar(&c.WebServer, "web-server", c.WebServer, "close the connections of this `kind` of server: nginx, haproxy or caddy")
	f.StringVar(&c.WebServerConfig, "web-server-config", c.WebServerConfig, "its main configuration `file`, to reload it and to check that it has the sidecar's line")
	f.StringVar(&c.CloseCommand, "close-command", c.CloseCommand, "a shell `command` that replaces the reload, or controls any other server; MERIDIAN_CONNECTIONS is close or keep-alive")

	f.StringArrayVar(&c.Pools, "pool", c.Pools, "register in this `pool` (repeatable)")
	f.StringVar(&c.Name, "name", c.Name, "the `name` under which to register (default: made from the address)")
	f.BoolVar(&c.LeaveOnStop, "leave-on-stop", c.LeaveOnStop, "drain the server on every SIGTERM, as in a container")
	f.Var((*cmdutil.DurationFlag)(&c.LeaveTimeout), "leave-timeout", "how long to wait for the clients at shutdown, at most 15m (default: the TTL and two minutes)")

	f.StringVar(&c.Dir, "dir", c.Dir, "the `directory` of the file that the web server includes (default "+sidecar.DefaultDir+")")
}

// variableOf returns the name of the environment variable that stands for a flag.
func variableOf(flag string) string {
	return "MERIDIAN_SIDECAR_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// readSettings reads the file, and applies the variables and flags. It validates nothing. If needFile is set, a file that
// the user has named must exist.
func readSettings(cmd *cobra.Command, g *cmdutil.GlobalFlags, needFile bool) (set settings, _ error) {
	named := cmp.Or(cmd.Flag("config").Value.String(), os.Getenv(variableOf("config")))
	set.file, set.given = cmp.Or(named, defaultFile), map[string]bool{}

	switch data, err := os.ReadFile(set.file); {
	case errors.Is(err, fs.ErrNotExist) && (named == "" || !needFile):
	case errors.Is(err, fs.ErrPermission):
		return set, fmt.Errorf("%w; it holds the token, so use sudo", err)
	case err != nil:
		return set, err
	default:
		set.hasFile = true
		if err := document.DecodeInto(data, set.file, &set.stored); err != nil {
			return set, err
		}
	}

	set.Config = set.stored
	set.Addr = cmp.Or(g.Addr, os.Getenv("MERIDIAN_ADDR"), set.Addr)
	set.Token = strings.TrimSpace(cmp.Or(g.Token, os.Getenv("MERIDIAN_TOKEN"), set.Token))
	set.CA = cmp.Or(g.CA, os.Getenv("MERIDIAN_CA"), set.CA)

	var problems error
	bound := pflag.NewFlagSet("", pflag.ContinueOnError)
	bindFlags(bound, &set.Config)
	bound.VisitAll(func(f *pflag.Flag) {
		values := givenValues(cmd.Flag(f.Name))
		set.given[f.Name] = values != nil
		if err := setFlag(f, values); err != nil {
			problems = errors.Join(problems, fmt.Errorf("%s: %w", variableOf(f.Name), err)) // a flag's value has been parsed before
		}
	})

	if set.given["web-server"] && set.WebServer != set.stored.WebServer {
		set.forgetWebServer()
	}
	return set, problems
}

// forgetWebServer clears what the file says about another web server than the one that was given.
func (set *settings) forgetWebServer() {
	if !set.given["web-server-config"] {
		set.WebServerConfig = ""
	}
	if !set.given["close-command"] && set.stored.WebServer != "" {
		set.CloseCommand = ""
	}
}

// givenValues returns the values of a flag if it was given, or else those of its variable, or nil.
func givenValues(f *pflag.Flag) []string {
	list, isList := f.Value.(pflag.SliceValue)
	switch text := strings.TrimSpace(os.Getenv(variableOf(f.Name))); {
	case f.Changed && isList:
		return list.GetSlice()
	case f.Changed:
		return []string{f.Value.String()}
	case text == "":
		return nil
	case isList:
		return cmdutil.TrimEach(strings.Split(text, ","))
	default:
		return []string{text}
	}
}

// setFlag replaces the value of a flag, unless there are no values.
func setFlag(f *pflag.Flag, values []string) error {
	list, isList := f.Value.(pflag.SliceValue)
	switch cleared := len(values) == 1 && values[0] == none; {
	case values == nil:
		return nil
	case isList && cleared:
		return list.Replace(nil)
	case isList:
		return list.Replace(values)
	case cleared:
		return f.Value.Set("")
	}
	return f.Value.Set(values[0])
}

// save writes the file, unless it has these settings already, and reports whether it did. Only its owner can read it.
func (set *settings) save() (changed bool, _ error) {
	text, err := document.EncodeValue(set.Config, document.YAML)
	if err != nil {
		return false, err
	}
	if old, _ := document.EncodeValue(set.stored, document.YAML); set.hasFile && string(old) == string(text) {
		return false, nil
	}

	if err = os.MkdirAll(filepath.Dir(set.file), 0o755); err == nil {
		err = atomicfile.WriteBytes(set.file, atomicfile.Options{Durable: true}, append([]byte(fileHeader), text...))
	}
	return true, withSudoHint(err)
}

// withSudoHint adds the remedy to an error about permissions.
func withSudoHint(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; use sudo, or choose other places with --config and --dir", err)
	}
	return err
}

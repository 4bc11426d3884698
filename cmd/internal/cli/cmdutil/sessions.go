package cmdutil

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// A savedSession is what meridian login keeps for one cluster.
type savedSession struct {
	Context string `json:"context,omitempty"`
	Addr    string `json:"addr"`
	CA      string `json:"ca,omitempty"`
	Secret  string `json:"secret"`
}

// serves reports whether the session may be sent to all of the addresses in s. Two contexts can reach different clusters
// at one address, through tunnels.
func (v savedSession) serves(s connectionSettings) bool {
	if s.context != "" && v.Context != s.context {
		return false
	}

	mine, _ := ParseAddresses(v.Addr) // none if they are damaged
	wanted, err := ParseAddresses(s.addr)
	for _, u := range wanted {
		if !slices.ContainsFunc(mine, func(m *url.URL) bool { return m.String() == u.String() }) {
			return false
		}
	}
	return err == nil
}

// effectiveUID returns the account that runs the command. Tests replace it.
var effectiveUID = os.Geteuid

// underSudo reports whether the command runs as root through sudo or doas.
func underSudo() bool {
	return effectiveUID() == 0 && os.Getenv("SUDO_USER")+os.Getenv("DOAS_USER") != ""
}

// sessionsPath returns the path of the file of sessions. It is named after the account, because another one may run with
// the same HOME.
func sessionsPath() (string, error) {
	file, err := contextsPath()
	return fmt.Sprintf("%s.sessions-%d.json", strings.TrimSuffix(file, ".yaml"), effectiveUID()), err
}

// readSessions returns the saved sessions, the newest first. There are none under sudo.
func readSessions() (list []savedSession, _ error) {
	file, err := sessionsPath()
	if err != nil || underSudo() {
		return nil, nil
	}

	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &list)
	}
	if err != nil {
		return nil, fmt.Errorf("%s cannot be read: %w; delete it, and run meridian login", file, err)
	}
	return list, CheckTokenFileMode(file)
}

// findSession returns the saved session for the cluster in s, or the zero value.
func findSession(s connectionSettings) (savedSession, error) {
	list, err := readSessions()
	if err != nil {
		return savedSession{}, err
	}

	for _, v := range list {
		if v.serves(s) {
			return v, nil
		}
	}
	return savedSession{}, nil
}

// SessionsHint returns a sentence with the flags that select the saved sessions, or "" if there are none.
func SessionsHint() string {
	list, _ := readSessions() // it is only a hint
	if len(list) == 0 {
		return ""
	}

	var flags []string
	for _, v := range list {
		if v.Context != "" {
			flags = append(flags, "--context "+wording.ShellQuote(v.Context))
		} else {
			flags = append(flags, "--addr "+wording.ShellQuote(v.Addr))
		}
	}
	return "You have a session elsewhere. To select it, add " + strings.Join(flags, " or ")
}

// HasSession reports whether commands in the named context use a saved session.
func (c Contexts) HasSession(name string) bool {
	v, _ := findSession(connectionSettings{context: name, addr: c.Contexts[name].Addr}) // those commands report the error
	return v.Secret != ""
}

// editSessions replaces the file of sessions atomically, with mode 0600. It deletes the file if no session is left.
func editSessions(edit func([]savedSession) []savedSession) error {
	file, err := sessionsPath()
	if err != nil {
		return err
	}

	list, err := readSessions()
	if err != nil {
		return err
	}
	if list = edit(list); len(list) == 0 {
		return os.Remove(file)
	}

	text, err := json.MarshalIndent(list, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return atomicfile.WriteBytes(file, atomicfile.Options{Temp: ".sessions-*", Unique: true}, append(text, '\n'))
}

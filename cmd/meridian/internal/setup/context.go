package setup

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/meridian/client"
	"github.com/meridian-gtm/meridian/cmd/meridian/node"
)

// saveContext saves the admin token for the user who ran the command. The cluster works without that, so a failure is
// only a warning.
func (m *machine) saveContext(token string) {
	var name, previous string
	err := asInvoker(func() (err error) {
		if m.cfg.HTTPS() {
			return errors.New("the API uses TLS, so its address must be a name from its certificate")
		}
		name, previous, err = client.SaveContext("http://"+localAPI(m.cfg), token)
		return err
	})

	switch {
	case err != nil:
		m.say("warning: no context was saved: %v\nUse meridian context add, with the token in %s/admin.token.", err, m.cfg.DataDir)
	case name != "" && previous != "":
		m.say("Saved the admin token in your context %s, and switched to it. To go back: meridian context use %s",
			name, client.ShellQuote(previous))
	case name != "":
		m.say("Saved the admin token in your context %s. Other commands need neither a token nor sudo.", name)
	}

	for _, variable := range []string{"MERIDIAN_ADDR", "MERIDIAN_TOKEN", "MERIDIAN_CONTEXT"} {
		if name != "" && os.Getenv(variable) != "" {
			m.say("note: %s overrides that context, so unset it.", variable)
		}
	}
}

// localAPI returns the host and port at which this machine reaches its node's API.
func localAPI(cfg *node.Config) string {
	host, port, _ := net.SplitHostPort(cfg.API.Listen) // it is valid
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

// sudoUser returns the name of the user who ran this process through sudo, or "".
func sudoUser() string {
	if name := os.Getenv("SUDO_USER"); os.Geteuid() == 0 && name != "root" {
		return name
	}
	return ""
}

// asInvoker calls fn with the identity and home directory of the user behind sudo, if any. New files then belong to
// that user, and no link in that directory can lead root elsewhere. It affects the whole process.
func asInvoker(fn func() error) error {
	if sudoUser() == "" {
		return fn()
	}

	account, err := lookupUser(sudoUser())
	if err != nil {
		return err
	}

	uid, uidErr := strconv.Atoi(account.Uid)
	gid, gidErr := strconv.Atoi(account.Gid)
	groups, groupsErr := syscall.Getgroups()
	if err := errors.Join(uidErr, gidErr, groupsErr); err != nil {
		return err
	}

	home, group := os.Getenv("HOME"), os.Getegid()
	err = errors.Join(os.Setenv("HOME", account.HomeDir), syscall.Setgroups(nil), syscall.Setegid(gid), syscall.Seteuid(uid))
	if err == nil {
		err = fn()
	}
	return errors.Join(err, syscall.Seteuid(0), syscall.Setegid(group), syscall.Setgroups(groups), os.Setenv("HOME", home))
}

// lookupUser is like [user.Lookup], but also finds the users of a directory service, which a static binary cannot.
func lookupUser(name string) (*user.User, error) {
	entry, _ := exec.Command("getent", "passwd", name).Output() // not every system has it
	if fields := strings.Split(string(entry), ":"); len(fields) == 7 {
		return &user.User{Uid: fields[2], Gid: fields[3], HomeDir: fields[5]}, nil
	}
	return user.Lookup(name)
}

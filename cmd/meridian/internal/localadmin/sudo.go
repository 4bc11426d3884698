package localadmin

import (
	"errors"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"strings"
	"syscall"
)

// SudoUser returns the name of the user who ran this process through sudo, or "".
func SudoUser() string {
	if name := os.Getenv("SUDO_USER"); os.Geteuid() == 0 && name != "root" {
		return name
	}
	return ""
}

// AsInvoker calls fn with the identity and home directory of the user behind sudo, if any. New files then belong to
// that user, and no link in that directory can lead root elsewhere. It affects the whole process.
func AsInvoker(fn func() error) error {
	if SudoUser() == "" {
		return fn()
	}

	account, err := lookupUser(SudoUser())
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

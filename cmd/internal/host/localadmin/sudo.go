package localadmin

import (
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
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

// GiveToInvoker makes the user behind sudo the owner of a new file, if that user owns its directory.
func GiveToInvoker(f *os.File) {
	var dir syscall.Stat_t
	if SudoUser() == "" || syscall.Stat(filepath.Dir(f.Name()), &dir) != nil {
		return
	}

	if os.Getenv("SUDO_UID") == strconv.Itoa(int(dir.Uid)) {
		_ = f.Chown(int(dir.Uid), int(dir.Gid)) // not every file system has owners
	}
}

// lookupUser is like [user.Lookup], but also finds the users of a directory service, which a static binary cannot.
func lookupUser(name string) (*user.User, error) {
	entry, _ := exec.Command("getent", "passwd", name).Output() // not every system has it
	if fields := strings.Split(string(entry), ":"); len(fields) == 7 {
		return &user.User{Uid: fields[2], Gid: fields[3], HomeDir: fields[5]}, nil
	}
	return user.Lookup(name)
}

package host

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// maxLinks limits the symbolic links that are followed in one path.
const maxLinks = 16

// CheckPath returns an error if the unit's sandbox keeps this process from reading a path, or from keeping files there
// if write is set. The error names the restriction, and the drop-in that lifts it.
func CheckPath(path string, write bool) error {
	if stateDirectory() == "" || !filepath.IsAbs(path) {
		return nil
	}
	if _, err := os.Stat(path); err == nil && !write {
		return nil
	}

	mounts, _ := os.ReadFile("/proc/self/mountinfo") // without it, no restriction is known
	return restriction(string(mounts), resolve(path), write)
}

// Explain adds to an error about a file the restriction that has caused it, if there is one.
func Explain(err error) error {
	var failed *fs.PathError
	if !errors.As(err, &failed) {
		return err
	}

	if cause := CheckPath(failed.Path, errors.Is(failed, syscall.EROFS) || failed.Op == "mkdir"); cause != nil {
		return fmt.Errorf("%w; %w", err, cause)
	}
	return err
}

// effectiveCapabilities matches the mask in proc_pid_status(5).
var effectiveCapabilities = regexp.MustCompile(`\nCapEff:\t(\w+)`)

// capNetAdmin is the bit of CAP_NET_ADMIN in that mask.
const capNetAdmin = 1 << 12

// CheckReadBuffer returns an error if the unit keeps a socket from getting a receive buffer of a size.
func CheckReadBuffer(size int) error {
	text, _ := os.ReadFile("/proc/sys/net/core/rmem_max")
	limit, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if stateDirectory() == "" || err != nil || size <= limit {
		return nil
	}

	status, _ := os.ReadFile("/proc/self/status")
	if m := effectiveCapabilities.FindSubmatch(status); m != nil {
		if mask, _ := strconv.ParseUint(string(m[1]), 16, 64); mask&capNetAdmin != 0 {
			return nil
		}
	}

	return fmt.Errorf("the kernel allows %d bytes, because the systemd unit's CapabilityBoundingSet lacks CAP_NET_ADMIN; "+
		"set net.core.rmem_max=%d with sysctl, or %s", limit, size, dropInAdvice("CapabilityBoundingSet=CAP_NET_ADMIN and AmbientCapabilities=CAP_NET_ADMIN"))
}

// restriction is like CheckPath, given the text of proc_pid_mountinfo(5) and a path without links.
func restriction(mounts, path string, write bool) error {
	m := mountOf(mounts, path)
	switch hidden, private := strings.Contains(m.root, "/inaccessible/"), strings.Contains(m.root, "/systemd-private-"); {
	case hidden && write:
		return restricted("ProtectHome=yes hides "+path, "ProtectHome=tmpfs and BindPaths="+path)
	case hidden:
		return restricted("ProtectHome=yes hides "+path, "ProtectHome=tmpfs and BindReadOnlyPaths="+path)
	case private && write:
		return restricted("PrivateTmp=yes deletes what is in "+path+" when the node stops", "BindPaths="+path)
	case private:
		return restricted("PrivateTmp=yes hides "+path, "BindReadOnlyPaths="+path)
	case m.readOnly && write && !under(path, resolve(stateDirectory())): // there, the disk has failed
		return restricted("ProtectSystem=strict makes "+path+" read-only", "ReadWritePaths="+path)
	}
	return nil
}

func restricted(effect, dropIn string) error {
	return fmt.Errorf("the systemd unit's %s; use another path, or %s", effect, dropInAdvice(dropIn))
}

// dropInAdvice says how to add settings to the unit.
func dropInAdvice(settings string) string {
	return "add " + settings + " under [Service] with systemctl edit meridian, and restart the node"
}

// A mount makes the directory root of a file system appear at point.
type mount struct {
	root, point string
	readOnly    bool
}

// mountOf returns the mount that holds a path.
func mountOf(mounts, path string) (found mount) {
	for line := range strings.Lines(mounts) {
		fields := strings.Fields(line)
		if len(fields) < 6 {
			continue
		}

		point := strings.ReplaceAll(fields[4], `\040`, " ")
		if under(path, point) && len(point) >= len(found.point) { // a later one covers an earlier one
			found = mount{root: fields[3], point: point, readOnly: slices.Contains(strings.Split(fields[5], ","), "ro")}
		}
	}
	return found
}

// under reports whether path is dir, or inside it.
func under(path, dir string) bool {
	return strings.HasPrefix(path+"/", strings.TrimSuffix(dir, "/")+"/")
}

// resolve follows the symbolic links in an absolute path as far as it can see. Unlike [filepath.EvalSymlinks], it does
// not need the target to exist.
func resolve(path string) string {
	done, rest := "/", strings.Split(path, "/")
	for links := 0; len(rest) > 0; {
		next := filepath.Join(done, rest[0])
		rest = rest[1:]

		target, err := os.Readlink(next)
		if err != nil || links == maxLinks {
			done = next
			continue
		}

		links++
		rest = append(strings.Split(target, "/"), rest...)
		if filepath.IsAbs(target) {
			done = "/"
		}
	}
	return done
}

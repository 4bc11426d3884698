package host

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
)

// AvailableMemory returns how many bytes this process may use: the least of the machine's memory, the limits of its
// cgroup and of those above it, and its data limit. It returns 0 on systems without Linux's /proc.
func AvailableMemory() int64 { return availableMemory(os.DirFS("/")) }

// availableMemory implements AvailableMemory for a file system.
func availableMemory(root fs.FS) int64 {
	limits := []int64{
		readNumber(root, "proc/meminfo", "MemTotal:") << 10,
		readNumber(root, "proc/self/limits", "Max data size"),
	}
	for _, dir := range memoryCgroups(root) {
		for _, file := range []string{"memory.max", "memory.high", "memory.limit_in_bytes"} {
			limits = append(limits, readNumber(root, path.Join(dir, file), ""))
		}
		limits = append(limits, readNumber(root, path.Join(dir, "memory.stat"), "hierarchical_memory_limit ")) // v1, also of hidden ancestors
	}

	limits = slices.DeleteFunc(limits, func(n int64) bool { return n <= 0 })
	if len(limits) == 0 {
		return 0
	}
	return slices.Min(limits)
}

// memoryCgroups lists the directories of this process's cgroup and its visible ancestors, for cgroup v1 and v2.
func memoryCgroups(root fs.FS) (dirs []string) {
	hasMemory := func(list string) bool { return slices.Contains(strings.Split(list, ","), "memory") }
	groups := map[string]string{} // by type of file system
	for _, line := range readLines(root, "proc/self/cgroup") {
		switch f := strings.SplitN(line, ":", 3); { // ID, controllers, path
		case len(f) < 3:
		case f[1] == "":
			groups["cgroup2"] = f[2]
		case hasMemory(f[1]):
			groups["cgroup"] = f[2]
		}
	}

	for _, line := range readLines(root, "proc/self/mountinfo") {
		before, after, _ := strings.Cut(line, " - ")
		mount, system := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(system) < 3 || groups[system[0]] == "" || (system[0] == "cgroup" && !hasMemory(system[2])) {
			continue
		}

		// A container mounts its own cgroup as the top. Backslashes, as in systemd's names, are escaped here.
		top, at := strings.ReplaceAll(mount[3], `\134`, `\`), strings.TrimPrefix(mount[4], "/")
		below, inside := strings.CutPrefix(groups[system[0]]+"/", strings.TrimSuffix(top, "/")+"/")
		if !inside {
			continue
		}

		for dir := path.Clean("/" + below); ; dir = path.Dir(dir) {
			dirs = append(dirs, path.Join(at, dir))
			if dir == "/" {
				break
			}
		}
	}

	return dirs
}

// readLines returns the lines of a file, or one empty line if it cannot be read.
func readLines(root fs.FS, file string) []string {
	text, _ := fs.ReadFile(root, file) // a missing file sets no limit
	return strings.Split(string(text), "\n")
}

// readNumber returns the number after a prefix, or 0 for anything else, such as "max" or "unlimited".
func readNumber(root fs.FS, file, prefix string) int64 {
	for _, line := range readLines(root, file) {
		rest, ok := strings.CutPrefix(line, prefix)
		if words := strings.Fields(rest); ok && len(words) > 0 {
			n, _ := strconv.ParseInt(words[0], 10, 64)
			return n
		}
	}
	return 0
}

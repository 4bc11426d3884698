package main

import (
	"regexp"
	"runtime/debug"
	"strings"
)

// version is set by the linker in `make build`. If it is empty, the build information is used.
var version string

// lastRelease is the newest release in CHANGELOG.md, which this package cannot embed. A test keeps the two equal.
const lastRelease = "v0.9.0"

// buildVersion returns the program's version and its commit, which is empty if unknown.
func buildVersion() (name, commit string) {
	if version != "" {
		return version, ""
	}

	info, ok := debug.ReadBuildInfo()
	if !ok {
		return moduleVersion(""), ""
	}

	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && len(s.Value) >= 12 {
			commit = s.Value[:12]
		}
	}
	return moduleVersion(info.Main.Version), commit
}

// moduleVersion returns the version that the go command recorded, if that came from a tag. Otherwise it returns what
// deploy/version.sh prints.
func moduleVersion(recorded string) string {
	if recorded == "" || recorded == "(devel)" {
		return lastRelease + "+unknown"
	}

	m := untagged.FindStringSubmatch(recorded)
	if m == nil {
		return recorded
	}
	return lastRelease + "+" + m[1] + strings.Replace(m[2], "+", "-", 1)
}

// untagged matches Go's pseudo-version for a commit that follows no tag.
var untagged = regexp.MustCompile(`^v0\.0\.0-\d{14}-([0-9a-f]{8})[0-9a-f]*(\+dirty)?$`)

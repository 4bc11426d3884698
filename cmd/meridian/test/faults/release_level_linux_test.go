package faults

import (
	"encoding/json"
	"os/exec"

	"github.com/meridian-gtm/meridian/policy/feature"
)

// hasLatestLevel reports whether a binary supports this version's feature level, as the last release does until a new
// level is opened.
func hasLatestLevel(binary string) bool {
	out, err := exec.Command(binary, "version", "-o", "json").Output()
	var version struct{ FeatureLevel int }
	return err == nil && json.Unmarshal(out, &version) == nil && version.FeatureLevel == feature.Latest
}

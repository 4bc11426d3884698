package host

import (
	"os"
	"path/filepath"
)

// chartEnv names the variable in which the Helm chart gives a pod the directory of its volume.
const chartEnv = "MERIDIAN_CHART_VOLUME"

// UnderChart reports whether this process runs in a pod of the Helm chart, which has neither sudo nor a node.yaml to edit.
func UnderChart() bool { return os.Getenv(chartEnv) != "" }

// Setting returns a key of the node's configuration with the place where the operator sets it.
func Setting(key string) string {
	if UnderChart() {
		return "config." + key + " in the Helm values"
	}
	return key + " in node.yaml"
}

// LastGoodFile returns where a pod keeps the last configuration with which it has served, or "" outside the chart.
func LastGoodFile() string {
	if !UnderChart() {
		return ""
	}
	return filepath.Join(os.Getenv(chartEnv), LastGoodName)
}

// LastGoodName is the name of [LastGoodFile] in the data directory.
const LastGoodName = "last-good.yaml"

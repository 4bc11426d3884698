package serve

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/host/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

// A loadedConfig is a node's configuration with its text.
type loadedConfig struct {
	cfg      *node.Config
	text     []byte
	rejected error // why the last good file has taken the place of the present one, if it has
}

// loadConfig reads a node's configuration.
//
// All pods of the Helm chart get a new file at once, and Kubernetes restarts them whenever it likes, so a bad value would
// take one voter after another. A pod whose file is not valid, or fails check, therefore takes the last good one. The
// running node reports that. check may be nil.
func loadConfig(file string, check func(node.Config) error) (loadedConfig, error) {
	cfg, text, err := readConfig(file)
	present := loadedConfig{cfg: cfg, text: text}
	if !host.UnderChart() {
		return present, err
	}

	cause := err
	if cause == nil && check != nil {
		cause = check(*cfg)
	}
	if cause == nil {
		return present, nil
	}

	if good, goodText, err := readConfig(host.LastGoodFile()); err == nil && (check == nil || check(*good) == nil) {
		return loadedConfig{cfg: good, text: goodText, rejected: cause}, nil
	}
	return present, err
}

// logFallback logs why the last good file is used, if it is.
func (c loadedConfig) logFallback(log *slog.Logger) {
	if c.rejected != nil {
		log.Error("the present Helm values cannot be used; taking the last good settings", "error", c.rejected)
	}
}

func readConfig(file string) (*node.Config, []byte, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, fmt.Errorf("reading the node's configuration: %w", err)
	}

	cfg, err := node.ParseConfig(text, file)
	return cfg, text, err
}

// saveLastGood keeps the configuration with which a pod of the Helm chart serves.
func saveLastGood(text []byte, log *slog.Logger) {
	file := host.LastGoodFile()
	if file == "" {
		return
	}
	if saved, _ := os.ReadFile(file); bytes.Equal(saved, text) {
		return
	}

	if err := atomicfile.WriteBytes(file, atomicfile.Options{Durable: true}, text); err != nil {
		log.Warn("cannot save the settings for a start with bad Helm values", "error", err)
	}
}

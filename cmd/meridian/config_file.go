package main

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/atomicfile"
	"github.com/meridian-gtm/meridian/cmd/meridian/internal/host"
	"github.com/meridian-gtm/meridian/cmd/meridian/node"
)

// loadConfig returns a node's configuration and its text.
//
// All pods of the Helm chart get a new file at once, and Kubernetes restarts them whenever it likes, so a bad value would
// take one voter after another. A pod whose file is not valid, or fails check, therefore takes the last good one. The
// running node reports that. check may be nil.
func loadConfig(file string, check func(node.Config) error) (*node.Config, []byte, error) {
	cfg, text, err := readConfig(file)
	if !host.UnderChart() {
		return cfg, text, err
	}
	if err == nil && (check == nil || check(*cfg) == nil) {
		return cfg, text, nil
	}

	if good, goodText, err := readConfig(host.LastGoodFile()); err == nil && (check == nil || check(*good) == nil) {
		return good, goodText, nil
	}
	return cfg, text, err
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

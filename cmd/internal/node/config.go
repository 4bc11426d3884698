package node

import "github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"

// Config is a node's own configuration file, which is not replicated. docs/reference/node.md describes its fields.
type Config = nodeconfig.Config

// The sections of a [Config] that other packages fill in.
type (
	API     = nodeconfig.API
	Backup  = nodeconfig.Backup
	Cluster = nodeconfig.Cluster
	DNS     = nodeconfig.DNS
	Probing = nodeconfig.Probing
	TLS     = nodeconfig.TLS
)

// RoleAgent is the value of Config.Role for an [Agent].
const RoleAgent = nodeconfig.RoleAgent

// LoadConfig reads and validates a node's configuration file.
func LoadConfig(file string) (*Config, error) { return nodeconfig.Load(file) }

// ParseConfig parses and validates a node's configuration. The error lists every problem with its line and column.
func ParseConfig(data []byte, file string) (*Config, error) { return nodeconfig.Parse(data, file) }

// CheckStart returns an error if a valid configuration cannot start on this machine, where no member may be running. It
// opens the listen addresses for a moment.
func CheckStart(cfg Config) error { return nodeconfig.CheckStart(cfg, Config{}) }

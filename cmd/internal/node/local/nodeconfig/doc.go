// Package nodeconfig parses and validates a node's own configuration file. It knows nothing of the replicated
// configuration, or of the components that use the settings. Start with [Config].
package nodeconfig

package document

import "go.yaml.in/yaml/v3"

// This file keeps released names that the programs do not use.

// Tree is like [RawTree], but expands aliases and merge keys.
//
// Deprecated: Use [RawTree].
func Tree(data []byte, file string) (*yaml.Node, error) {
	return parseFile(data, file, new(jsonParser))
}

// Package docs embeds the manual, so that every node can serve it.
package docs

import "embed"

// Files holds the manual's Markdown pages and pictures.
//
//go:embed *
var Files embed.FS

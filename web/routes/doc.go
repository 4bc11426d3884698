// Package routes holds the interface that a server of Meridian's REST API
// implements, and the gin routing that parses parameters and calls it. Start at
// [ServerInterface].
//
// It is generated from web/openapi.yaml, and omits the routes of configuration
// objects, which package web serves with one set of handlers. It is separate
// from package api so that clients do not link gin, and knows no other package
// of Meridian.
package routes

//go:generate go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0 -config oapi-codegen.yaml ../openapi.yaml

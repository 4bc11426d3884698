// Package api is the Go client of Meridian's REST API, with its request and
// response types. Start at [NewClientWithResponses], whose methods decode the
// responses; [Client] returns them unread, as events, backups and other
// streams need. docs/change/scripting.md has an example.
//
// The headers of a write are the parameters IfMatch, IdempotencyKey, XReason and
// XOverride. Use a [RequestEditorFn] to add the query parameters of a long poll
// (wait and index), and the limit and filters of a list that grows. A newer node
// may send an enum value that this client does not know, which the enum's Valid
// method detects. The JSON field atLeast.healthy of a safety rule is the Go field
// SafetyRule.AtLeastHealthy.
//
// Nearly all of the package is generated from web/openapi.yaml. It must import
// neither gin nor another package of Meridian, so that clients stay small. The
// server's interface is in package routes.
package api

import (
	_ "embed" // for openapi.json
	"net/http"
)

//go:generate go run ../gen ../openapi.yaml openapi.json
//go:generate go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0 -config oapi-codegen.yaml ../openapi.yaml
//go:generate go run github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0 -config oapi-codegen-typed.yaml ../openapi.yaml
//go:generate go run ../gen -optional-headers api.gen.go

//go:embed openapi.json
var document []byte

// Document returns web/openapi.yaml as JSON, with its keys in the same order.
// The caller must not modify the result.
func Document() []byte { return document }

// setOptionalHeader sets a header unless value is empty. The generated code
// calls it for X-Reason and X-Override, which programs may also add with a
// RequestEditorFn: the server rejects a request that has either twice.
func setOptionalHeader(req *http.Request, name, value string) {
	if value != "" {
		req.Header.Set(name, value)
	}
}

// Package web serves a node's REST API and web UI.
//
// Every handler parses the request, calls [Node] and renders the result.
// openapi.yaml defines the routes with their roles and limits. Packages api and
// routes and the table of operations are generated from it. [New] serves exactly
// those routes, plus the UI, /healthz, /readyz and /metrics. [NewServer] adds the
// limits that an http.Server needs on an open network.
//
// The package opens no listeners, and must not know about Raft or the DNS
// server.
//
// Start at server.go, which lists the middleware in order. The handlers of the
// generated routes are in the files named handler_SUBJECT.go, and
// config_objects.go serves every kind of configuration object. The other files
// hold middleware and what handlers share: auth.go and role_permissions.go
// enforce a route's role, propose.go turns a request into a change, and
// problem_responses.go maps errors to statuses. Code that needs nothing of the
// server is in the packages under internal. DESIGN.md says how to add a route.
package web

package main

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

func TestOperationTableIsCurrent(t *testing.T) {
	source, err := os.ReadFile("../openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	want, err := operationTable(source)
	if err != nil {
		t.Fatal(err)
	}

	got, err := os.ReadFile("../operations.gen.go")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Error("web/operations.gen.go does not match web/openapi.yaml; run go generate ./web/...")
	}
}

func TestFaultyOperationsAreRejected(t *testing.T) {
	const index = "parameters: [{name: index, in: query}]"
	for item, want := range map[string]string{
		"get: {}":                                              "either x-role or",
		"get: {security: }":                                    "either x-role or",
		"get: {security: [{token: []}]}":                       "either x-role or",
		"get: {security: [], x-role: admin}":                   "either x-role or",
		"get: {x-role: node}":                                  `unknown role "node"`,
		"put: {x-role: editor, x-dry-run-role: veiwer}":        `unknown role "veiwer"`,
		"put: {x-role: editor, x-dry-run-role: viewer}":        "needs the parameter dryRun",
		"get: {x-role: viewer, x-clas: small}":                 "unknown extension x-clas",
		"get: {x-role: viewer, x-poll: config}":                "need each other",
		"get: {x-role: viewer, " + index + "}":                 "need each other",
		"put: {x-role: editor, x-poll: config, " + index + "}": "only a GET",
	} {
		_, err := operationTable([]byte("paths: {/things: {" + item + "}}"))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), " /things: ") {
			t.Errorf("%s: error %v, want one with the route and %q", item, err, want)
		}
	}
}

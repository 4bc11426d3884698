// Command gen does the steps of generating code from openapi.yaml that oapi-codegen cannot.
//
//	gen openapi.yaml openapi.json
//
// converts the OpenAPI document to JSON, keeping the order of its keys.
//
//	gen -optional-headers api.gen.go
//
// rewrites the generated client to omit X-Reason, X-Override and X-Document if they are empty.
//
//	gen -operations openapi.yaml operations.gen.go
//
// writes package web's table of operations.
package main

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
	"log"
	"os"
	"regexp"

	"go.yaml.in/yaml/v4"
)

func main() {
	switch os.Args[1] {
	case "-optional-headers":
		makeHeadersOptional(os.Args[2])
	case "-operations":
		writeOperations(os.Args[2], os.Args[3])
	default:
		convertToJSON(os.Args[1], os.Args[2])
	}
}

// makeHeadersOptional rewrites the generated client in file to set X-Reason, X-Override and X-Document through setOptionalHeader.
func makeHeadersOptional(file string) {
	code, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	set := regexp.MustCompile(`req\.Header\.Set\(("X-Reason"|"X-Override"|"X-Document"),`)
	if err := os.WriteFile(file, set.ReplaceAll(code, []byte("setOptionalHeader(req, $1,")), 0o644); err != nil {
		log.Fatal(err)
	}
}

// convertToJSON converts the YAML file from to the JSON file to.
func convertToJSON(from, to string) {
	data, err := os.ReadFile(from)
	if err != nil {
		log.Fatal(err)
	}

	var doc yaml.Node
	if err := yaml.Unmarshal(data, &doc); err != nil {
		log.Fatal(err)
	}

	var b bytes.Buffer
	if err := writeNode(jsontext.NewEncoder(&b), doc.Content[0]); err != nil {
		log.Fatal(err)
	}
	if err := os.WriteFile(to, b.Bytes(), 0o644); err != nil {
		log.Fatal(err)
	}
}

// writeNode writes n as JSON.
func writeNode(enc *jsontext.Encoder, n *yaml.Node) error {
	begin, end := jsontext.BeginArray, jsontext.EndArray
	switch {
	case n.Kind == yaml.AliasNode:
		return fmt.Errorf("line %d: an alias", n.Line)
	case n.Kind == yaml.MappingNode:
		begin, end = jsontext.BeginObject, jsontext.EndObject
	case n.Tag == "!!str":
		return enc.WriteToken(jsontext.String(n.Value))
	case n.Kind == yaml.ScalarNode:
		if err := enc.WriteValue(jsontext.Value(n.Value)); err != nil {
			return fmt.Errorf("line %d: %s %s cannot be written as JSON: %w", n.Line, n.Tag, n.Value, err)
		}
		return nil
	}

	if err := enc.WriteToken(begin); err != nil {
		return err
	}
	for _, child := range n.Content {
		if err := writeNode(enc, child); err != nil {
			return err
		}
	}
	return enc.WriteToken(end)
}

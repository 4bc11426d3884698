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
	"encoding/json"
	"log"
	"os"
	"regexp"

	"go.yaml.in/yaml/v3"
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
	writeNode(&b, doc.Content[0])
	b.WriteByte('\n')
	if err := os.WriteFile(to, b.Bytes(), 0o644); err != nil {
		log.Fatal(err)
	}
}

// writeNode writes n as JSON.
func writeNode(b *bytes.Buffer, n *yaml.Node) {
	switch n.Kind {
	case yaml.MappingNode:
		b.WriteByte('{')
		for i := 0; i < len(n.Content); i += 2 {
			if i > 0 {
				b.WriteByte(',')
			}
			writeString(b, n.Content[i].Value)
			b.WriteByte(':')
			writeNode(b, n.Content[i+1])
		}
		b.WriteByte('}')
	case yaml.SequenceNode:
		b.WriteByte('[')
		for i, c := range n.Content {
			if i > 0 {
				b.WriteByte(',')
			}
			writeNode(b, c)
		}
		b.WriteByte(']')
	case yaml.ScalarNode:
		if n.Tag == "!!str" {
			writeString(b, n.Value)
			return
		}
		if !json.Valid([]byte(n.Value)) {
			log.Fatalf("line %d: %s %s cannot be written as JSON", n.Line, n.Tag, n.Value)
		}
		b.WriteString(n.Value)
	default:
		log.Fatalf("line %d: an alias", n.Line)
	}
}

// writeString writes s as a JSON string.
func writeString(b *bytes.Buffer, s string) {
	enc := json.NewEncoder(b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(s); err != nil {
		log.Fatal(err)
	}
	b.Truncate(b.Len() - 1) // drop the newline that Encode adds
}

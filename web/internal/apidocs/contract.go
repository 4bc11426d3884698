package apidocs

import (
	"html/template"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// specNode is a value in the OpenAPI document, with its key in the parent object.
type specNode struct {
	Key string
	*yaml.Node
}

// at returns the value at a path of keys, or an empty node if there is none.
func (e specNode) at(keys ...string) specNode {
	for _, key := range keys {
		i := slices.IndexFunc(e.members(), func(m specNode) bool { return m.Key == key })
		if i < 0 {
			return specNode{Node: &yaml.Node{}}
		}
		e = e.members()[i]
	}
	return e
}

// members returns the key-value pairs of an object, in order.
func (e specNode) members() (list []specNode) {
	if e.Kind == yaml.MappingNode {
		for i := 0; i+1 < len(e.Content); i += 2 {
			list = append(list, specNode{e.Content[i].Value, e.Content[i+1]})
		}
	}
	return list
}

// items returns the elements of an array.
func (e specNode) items() (list []specNode) {
	if e.Kind == yaml.SequenceNode {
		for _, n := range e.Content {
			list = append(list, specNode{Node: n})
		}
	}
	return list
}

// text formats the value on one line, like JSON but without quotes around strings.
func (e specNode) text() string {
	switch e.Kind {
	case yaml.MappingNode:
		var parts []string
		for _, m := range e.members() {
			parts = append(parts, m.Key+": "+m.text())
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case yaml.SequenceNode:
		var parts []string
		for _, m := range e.items() {
			parts = append(parts, m.text())
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}

	return e.Value
}

// The parts of the OpenAPI document that page.html shows.
type (
	docsContract struct {
		Title, Summary, Description string
		Tags                        []docsTag
		Schemas                     []docsSchema
	}
	docsTag struct {
		Name, Description string
		Calls             []docsOperation
	}
	docsOperation struct {
		ID, Method, Path, Summary, Description string
		Parameters                             []docsField
		Body, Answers                          []docsField
	}
	docsSchema struct {
		Name, Description, Type string
		Fields                  []docsField
		Example                 string
	}
	docsField struct {
		Name, Type, Ref, Limits, Description, Example string
		Required                                      bool
	}
)

// readContract converts the OpenAPI document to the template's data.
func readContract(doc specNode) docsContract {
	info := doc.at("info")
	page := docsContract{Title: info.at("title").Value, Summary: info.at("summary").Value, Description: info.at("description").Value}
	for _, t := range doc.at("tags").items() {
		tag := docsTag{Name: t.at("name").Value, Description: t.at("description").Value}
		for _, path := range doc.at("paths").members() {
			for _, method := range path.members() {
				if tags := method.at("tags").items(); len(tags) > 0 && tags[0].Value == tag.Name {
					tag.Calls = append(tag.Calls, readOperation(doc, path, method))
				}
			}
		}
		page.Tags = append(page.Tags, tag)
	}

	for _, s := range doc.at("components", "schemas").members() {
		page.Schemas = append(page.Schemas, readSchema(s))
	}
	return page
}

// readOperation converts one method of one path to the template's data.
func readOperation(doc, path, method specNode) docsOperation {
	basePath := doc.at("servers").items()[0].at("url").Value
	call := docsOperation{
		ID: method.at("operationId").Value, Method: strings.ToUpper(method.Key), Path: basePath + path.Key,
		Summary: method.at("summary").Value, Description: method.at("description").Value,
	}
	for _, p := range append(path.at("parameters").items(), method.at("parameters").items()...) {
		p = resolveRef(doc, p)
		f := readField(p.at("name").Value, p.at("schema"))
		f.Description = p.at("description").Value
		f.Example = p.at("example").text()
		f.Required = p.at("required").Value == "true"
		f.Type += " in " + p.at("in").Value
		call.Parameters = append(call.Parameters, f)
	}

	for _, m := range method.at("requestBody", "content").members() {
		call.Body = append(call.Body, readField(m.Key, m.at("schema")))
	}

	for _, status := range method.at("responses").members() {
		r := resolveRef(doc, status)
		for _, m := range append(r.at("content").members(), r.at("x-other-content").members()...) {
			f := readField(status.Key+" "+m.Key, m.at("schema"))
			f.Description = r.at("description").Value
			call.Answers = append(call.Answers, f)
		}
	}
	return call
}

// readSchema converts a named schema and its fields to the template's data.
func readSchema(s specNode) docsSchema {
	out := docsSchema{Name: s.Key, Description: s.at("description").Value, Type: readField("", s).Type}
	if list := s.at("examples").items(); len(list) > 0 {
		out.Example = list[0].text()
	}

	for _, part := range append([]specNode{s}, s.at("allOf").items()...) {
		if ref := refName(part); ref != "" {
			out.Fields = append(out.Fields, docsField{Name: "…", Ref: ref, Type: ref, Description: "Includes all fields of this schema."})
		}

		var required []string
		for _, r := range part.at("required").items() {
			required = append(required, r.Value)
		}

		for _, p := range part.at("properties").members() {
			f := readField(p.Key, p)
			f.Required = slices.Contains(required, p.Key)
			out.Fields = append(out.Fields, f)
		}
	}

	return out
}

// readField describes the schema s as a table row with its type, limits and example.
func readField(name string, s specNode) docsField {
	f := docsField{Name: name, Ref: refName(s), Type: s.at("type").text(), Description: s.at("description").Value}
	switch {
	case f.Ref != "":
		f.Type = f.Ref
	case f.Type == "array":
		item := readField("", s.at("items"))
		f.Ref, f.Type = item.Ref, "list of "+item.Type
	case s.at("oneOf").Kind != 0:
		var parts []string
		for _, o := range s.at("oneOf").items() {
			part := readField("", o)
			parts = append(parts, part.Type)
			if part.Ref != "" {
				f.Ref = part.Ref
			}
		}
		f.Type = strings.Join(parts, " or ")
	}

	var limits []string
	for _, key := range []string{"enum", "default", "x-default", "minimum", "exclusiveMinimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "pattern", "format"} {
		if v := s.at(key); v.Kind != 0 {
			limits = append(limits, strings.TrimPrefix(key, "x-")+" "+v.text())
		}
	}

	f.Limits = strings.Join(limits, ", ")
	if list := s.at("examples").items(); len(list) > 0 {
		f.Example = list[0].text()
	}
	return f
}

// refName returns the name of the schema that s refers to with $ref, or "".
func refName(s specNode) string {
	_, name, _ := strings.CutLast(s.at("$ref").Value, "/")
	return name
}

// resolveRef returns the part of doc that e refers to with $ref, or else e.
func resolveRef(doc, e specNode) specNode {
	if ref := e.at("$ref").Value; ref != "" {
		return doc.at(strings.Split(strings.TrimPrefix(ref, "#/"), "/")...)
	}
	return e
}

// markdownToHTML escapes a description and converts its `code` and **bold** spans to HTML.
func markdownToHTML(text string) template.HTML {
	var b strings.Builder
	for i, part := range strings.Split(text, "`") {
		part = template.HTMLEscapeString(part)
		if i%2 == 1 {
			b.WriteString("<code>" + part + "</code>")
			continue
		}

		for j, word := range strings.Split(part, "**") {
			if j%2 == 1 {
				word = "<strong>" + word + "</strong>"
			}
			b.WriteString(word)
		}
	}

	return template.HTML(b.String())
}

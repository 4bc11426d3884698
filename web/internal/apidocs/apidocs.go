// Package apidocs renders the API reference, which a node serves, from the OpenAPI document.
package apidocs

import (
	"bytes"
	"cmp"
	_ "embed" // the page and its style
	"html/template"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/web/api"
)

//go:embed page.html
var pageTemplate string

// Style is the style sheet of the pages.
//
//go:embed style.css
var Style []byte

// Page returns the HTML of one operation, of one schema, or of the results of a search, whichever is named first. If
// none is, it returns the overview.
func Page(operation, schema, query string) ([]byte, error) {
	ref, err := loadReference()
	if err != nil {
		return nil, err
	}

	var page bytes.Buffer
	if err := ref.template.Execute(&page, ref.view(operation, schema, query)); err != nil {
		return nil, err
	}
	return page.Bytes(), nil
}

// docsReference holds what the pages of the API reference are made from.
type docsReference struct {
	docsContract
	template *template.Template
	index    []docsEntry
}

// loadReference reads the OpenAPI document and the template on first use.
var loadReference = sync.OnceValues(func() (*docsReference, error) {
	t, err := template.New("docs").Funcs(template.FuncMap{"prose": markdownToHTML}).Parse(pageTemplate)
	if err != nil {
		return nil, err
	}

	var root yaml.Node // JSON is valid YAML, and the YAML parser keeps the order of keys
	if err := yaml.Unmarshal(api.Document(), &root); err != nil {
		return nil, err
	}

	contract := readContract(specNode{Node: root.Content[0]})
	return &docsReference{docsContract: contract, template: t, index: indexContract(&contract)}, nil
})

// docsView is the data of one page. It is the overview unless it has a heading.
type docsView struct {
	Contract  *docsContract
	Heading   string
	Tag       *docsTag // of Operation
	Operation *docsOperation
	Schemas   []*docsSchema // those to show in full
	Query     string
	Results   []docsEntry
}

// view returns the page that the query parameters select. For an unknown operation or schema, it searches for that
// name.
func (r *docsReference) view(operation, schema, query string) docsView {
	v := docsView{Contract: &r.docsContract}
	for i := range r.Tags {
		for j := range r.Tags[i].Calls {
			if call := &r.Tags[i].Calls[j]; call.ID == operation {
				v.Heading = call.Summary
				v.Tag = &r.Tags[i]
				v.Operation = call
				v.Schemas = r.schemasOf(call)
				return v
			}
		}
	}

	if found := r.schema(schema); found != nil {
		v.Heading, v.Schemas = found.Name, []*docsSchema{found}
		return v
	}

	v.Query = strings.TrimSpace(cmp.Or(operation, schema, query))
	if v.Query == "" {
		return v
	}

	v.Query = strings.ToValidUTF8(v.Query[:min(len(v.Query), maxDocsQuery)], "")
	v.Heading, v.Results = "Search", searchDocs(r.index, v.Query)
	if operation != "" || schema != "" {
		v.Heading = "No page has that name"
	}
	return v
}

// schema returns the schema with a name, or nil.
func (r *docsReference) schema(name string) *docsSchema {
	if i := slices.IndexFunc(r.Schemas, func(s docsSchema) bool { return s.Name == name }); i >= 0 {
		return &r.Schemas[i]
	}
	return nil
}

// schemasOf returns the schemas of an operation's body and of its successful responses.
func (r *docsReference) schemasOf(call *docsOperation) (list []*docsSchema) {
	for _, f := range slices.Concat(call.Body, call.Answers) {
		if s := r.schema(f.Ref); s != nil && !strings.HasPrefix(f.Name, "default ") && !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

package web

import (
	"bytes"
	"cmp"
	_ "embed" // the page and its style
	"html/template"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/gin-gonic/gin"
	"go.yaml.in/yaml/v3"

	"github.com/meridian-gtm/meridian/web/api"
)

//go:embed docs.html
var docsPage string

//go:embed docs.css
var docsStyle []byte

// GetContract serves the OpenAPI document as JSON. It needs no token.
func (s *server) GetContract(c *gin.Context) {
	c.Header("Cache-Control", "no-cache")
	c.Data(http.StatusOK, mediaJSON, api.Document())
}

// GetDocs serves a page of the API reference: the overview, one operation, one schema, or the results of a search.
func (s *server) GetDocs(c *gin.Context) {
	ref, err := loadReference()
	if err != nil {
		s.writeError(c, err)
		return
	}

	view := ref.view(c.Query("operation"), c.Query("schema"), c.Query("q"))
	var page bytes.Buffer
	if err := ref.template.Execute(&page, view); err != nil {
		s.writeError(c, err)
		return
	}

	c.Header("Cache-Control", "no-cache")
	c.Header("Content-Security-Policy", "default-src 'none'; style-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'")
	c.Data(http.StatusOK, "text/html; charset=utf-8", page.Bytes())
}

// GetDocsStyle serves the API reference's style sheet.
func (s *server) GetDocsStyle(c *gin.Context) {
	c.Header("Cache-Control", "no-cache")
	c.Data(http.StatusOK, "text/css; charset=utf-8", docsStyle)
}

// docsReference holds what the pages of the API reference are made from.
type docsReference struct {
	docsContract
	template *template.Template
	index    []docsEntry
}

// loadReference reads the OpenAPI document and the template on first use.
var loadReference = sync.OnceValues(func() (*docsReference, error) {
	t, err := template.New("docs").Funcs(template.FuncMap{"prose": markdownToHTML}).Parse(docsPage)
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

package web_test

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/legacy"
)

// loadContract loads openapi.yaml, against which these tests validate every request and response.
var loadContract = sync.OnceValues(func() (*openapi3.T, error) {
	plain := func(r io.Reader, _ http.Header, _ *openapi3.SchemaRef, _ openapi3filter.EncodingFn) (any, error) {
		b, err := io.ReadAll(r)
		return string(b), err
	}
	for _, t := range []string{"text/dns", "application/yaml", "text/event-stream", "application/x-ndjson", "text/html", "text/css", "text/markdown", "application/xml"} {
		openapi3filter.RegisterBodyDecoder(t, plain)
	}

	data, err := os.ReadFile("openapi.yaml")
	if err != nil {
		return nil, err
	}

	doc, err := openapi3.NewLoader().LoadFromData(data)
	if err != nil {
		return nil, err
	}

	addOtherContent(doc)
	return doc, doc.Validate(context.Background())
})

// addOtherContent adds the text formats that responses list under x-other-content to their content.
func addOtherContent(doc *openapi3.T) {
	for _, item := range doc.Paths.Map() {
		for _, op := range item.Operations() {
			for _, r := range op.Responses.Map() {
				other, _ := r.Value.Extensions["x-other-content"].(map[string]any)
				for media := range other {
					r.Value.Content[media] = openapi3.NewMediaType().WithSchema(openapi3.NewStringSchema())
				}
			}
		}
	}
}

// cachedSchemas keeps the validator from compiling a schema again for every value.
var cachedSchemas = openapi3.WithJSONSchema2020Cache(new(openapi3.JSONSchema2020Cache))

// contractRouter finds the operation in openapi.yaml for a request.
var contractRouter = sync.OnceValues(func() (routers.Router, error) {
	doc, err := loadContract()
	if err != nil {
		return nil, err
	}
	return legacy.NewRouter(doc)
})

func TestOpenAPIVersion(t *testing.T) {
	doc, err := loadContract()
	if err != nil {
		t.Fatal(err)
	}
	if !doc.IsOpenAPI31OrLater() {
		t.Errorf("openapi.yaml is %s", doc.OpenAPI)
	}
}

// checkConformance validates a response against openapi.yaml, and also the request if it succeeded.
func checkConformance(t *testing.T, req *http.Request, sent string, res *http.Response, body []byte) {
	t.Helper()
	r, err := contractRouter()
	if err != nil {
		t.Fatal(err)
	}

	find := req.Clone(context.Background())
	find.URL = &url.URL{Path: req.URL.Path, RawQuery: req.URL.RawQuery}
	find.Host = ""
	if !strings.HasPrefix(req.URL.Path, "/api/") {
		return // not an API route, such as /healthz
	}

	if strings.HasPrefix(req.URL.Path, "/api/v1/health/") {
		find.URL.Path = "/api/v1/health/x" // this router cannot handle %2F
		if req.Method == http.MethodPost || strings.HasSuffix(req.URL.Path, "/a/history") {
			find.URL.Path += req.URL.Path[strings.LastIndexByte(req.URL.Path, '/'):]
		}
	}

	if strings.Contains(req.URL.Path, "/rrsets/") || strings.Contains(req.URL.Path, "/places/") {
		find.URL.Path = req.URL.EscapedPath() // likewise
	}

	find.Body = io.NopCloser(strings.NewReader(sent))
	route, params, err := r.FindRoute(find)
	if err != nil {
		if res.StatusCode < 400 {
			t.Errorf("%s %s is answered and stands not in openapi.yaml: %v", req.Method, req.URL, err)
		}
		return
	}

	in := &openapi3filter.RequestValidationInput{
		Request: find, PathParams: params, Route: route,
		Options: &openapi3filter.Options{
			IncludeResponseStatus: true, MultiError: true, AuthenticationFunc: openapi3filter.NoopAuthenticationFunc,
			SchemaValidationOptions: []openapi3.SchemaValidationOption{cachedSchemas},
		},
	}
	if res.StatusCode < 400 {
		if err := openapi3filter.ValidateRequest(context.Background(), in); err != nil {
			t.Errorf("%s %s was accepted and does not conform to openapi.yaml: %v", req.Method, req.URL, err)
		}
	}

	out := &openapi3filter.ResponseValidationInput{RequestValidationInput: in, Status: res.StatusCode, Header: res.Header, Options: in.Options}
	out.SetBodyBytes(body)
	if err := openapi3filter.ValidateResponse(context.Background(), out); err != nil {
		t.Errorf("%s %s: the answer does not conform to openapi.yaml: %v\n%s", req.Method, req.URL, err, body)
	}
}

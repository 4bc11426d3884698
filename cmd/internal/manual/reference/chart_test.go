package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestChartSchemaIsCurrent(t *testing.T) {
	want, err := renderChartSchema(repo)
	if err != nil {
		t.Fatal(err)
	}

	if got, _ := fs.ReadFile(repo, chartSchema); string(got) != want {
		t.Errorf("%s is stale; run make docs", chartSchema)
	}
}

// nonsense holds values that the schema must refuse wherever a node does.
var nonsense = []any{"non sense", -1, 3_000_000_000_000, true, 1.5, map[string]any{"no": 1}}

// plausible holds values that the schema must accept wherever a node does.
var plausible = []any{
	"", "a", "A.b_c-1", "node", "text", "json", "api", "dns", false, nil, "/usr/bin/check", "ops@example.com",
	"example.com", "example.com.", ".example.com", "*.example.com", "bücher.example", "192.0.2.1", "2001:db8::1",
	strings.Repeat("label.", 30) + "example",
	":0", ":8853", "localhost:65535", "ns1.example.com:7300", "127.0.0.1:80", "255.249.199.10:09999", "[::1]:59999", "[::]:53",
	"[fe80::1%eth0]:53", "[::ffff:192.0.2.1]:53", "tcp://[2001:DB8::1]:443", "tcp://example.com:443", "tcp:127.0.0.1:6000",
	"unix:/run/tap", "unix:///run/tap", "http://u:p%23@proxy:3128", "HTTPS://gtm.example.com/", "https://ca.example.com/acme/directory",
	"0.0.0.0/0", "10.0.0.0/8", "192.0.2.1/32", "::/0", "::1/128", "2001:db8::/119",
	"30", "0s", "500ms", "1.5h", ".5m", "1h30m", "2d", "1d12h", "2000000µs",
	0, 1, 2, 3, 4, 10, 20, 100, 512, 1000, 1400, 2000, 65536, 1_000_000, 100_000_000, 1 << 30, 2_000_000_000,
}

// sectionsInFull holds a valid value for each section of node.yaml that has required keys.
const sectionsInFull = `{
	"node": "ns1", "dataDir": "/data", "dnstap": {"address": "unix:/tap", "insecure": true}, "proxy": {"url": "http://proxy"},
	"api": {"tls": {"cert": "c", "key": "k"}}, "dns": {"tls": {"listen": [":853"]}}, "backup": {"dir": "/backups"},
	"acme": {"names": ["example.org"], "agreeTerms": true, "eab": {"id": "i", "keyFile": "k"}}
}`

// configWith returns a valid node.yaml, except that one key has the given value.
func configWith(path string, value any) string {
	var config map[string]any
	json.Unmarshal([]byte(sectionsInFull), &config)

	section, names := config, strings.Split(path, ".")
	for _, name := range names[:len(names)-1] {
		if section[name] == nil {
			section[name] = map[string]any{}
		}
		section = section[name].(map[string]any)
	}

	section[names[len(names)-1]] = value
	text, _ := json.Marshal(config)
	return string(text)
}

// nodeSchema returns the chart's schema of node.yaml.
func nodeSchema(t *testing.T) *jsonschema.Schema {
	schema, err := jsonschema.NewCompiler().Compile("../../../../" + chartSchema + "#/definitions/node")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

func TestChartSchemaRefusesLikelyMistakes(t *testing.T) {
	schema := nodeSchema(t)
	for settings, valid := range map[string]bool{
		`"cluster": {"raftMultiplier": 0.5}`:                 false,
		`"cluster": {"raftMultiplier": 1.5}`:                 true,
		`"cluster": {"grace": 7200}`:                         false,
		`"backup": {"every": 30}`:                            false,
		`"dns": {"readBuffer": 1024}`:                        false,
		`"dns": {"nsid": "` + strings.Repeat("n", 65) + `"}`: false,
		`"dns": {"rateLimit": {"exempt": [` + strings.Repeat(`"::/0", `, 100) + `"::/0"]}}`: false,
		`"dns": {"tls": {"listen": [":853"]}}`:                                              false,
		`"dns": {"tls": {"listen": [":853"], "cert": "c"}}`:                                 false,
		`"dns": {"tls": {"cert": "c", "key": "k"}}`:                                         false,
		`"dns": {"tls": {"key": "k"}}`:                                                      false,
		`"dns": {"tls": {"listen": [":853"], "cert": "c", "key": "k"}}`:                     true,
		`"dns": {"tls": {"listen": [], "cert": "", "key": ""}}`:                             true,
	} {
		text := `{"node": "ns1", "dataDir": "/data", ` + settings + `}`
		doc, _ := jsonschema.UnmarshalJSON(strings.NewReader(text))
		_, nodeErr := node.ParseConfig([]byte(text), "node.yaml")
		if schemaErr := schema.Validate(doc); (schemaErr == nil) != valid || (nodeErr == nil) != valid {
			t.Errorf("%s: the schema says %v, and a node %v; want it valid: %t", settings, schemaErr, nodeErr, valid)
		}
	}
}

func TestChartSchemaAgreesWithNodes(t *testing.T) {
	tier.Gate(t)
	schema := nodeSchema(t)
	for _, key := range entriesOf[nodeKey](t, readNode) {
		accepted := 0
		for i, scalar := range slices.Concat(nonsense, plausible) {
			for _, value := range []any{scalar, []any{scalar}, map[string]any{"name": scalar}} {
				text := configWith(key.Path, value)
				doc, _ := jsonschema.UnmarshalJSON(strings.NewReader(text))
				_, nodeErr := node.ParseConfig([]byte(text), "node.yaml")

				switch schemaErr := schema.Validate(doc); {
				case nodeErr == nil && schemaErr != nil:
					t.Errorf("%s: the schema refuses %#v, which is valid: %v", key.Path, value, schemaErr)
				case nodeErr == nil:
					accepted++
				case schemaErr == nil && i < len(nonsense) && blames(nodeErr, key.Path):
					t.Errorf("%s: the schema accepts %#v; give the field a tag form or enum, or state its range: %v", key.Path, value, nodeErr)
				}
			}
		}

		if accepted == 0 {
			t.Errorf("%s: no value is valid; add one to plausible", key.Path)
		}
	}
}

// blames reports whether an error has a problem with the value of a key, rather than with how it fits others.
func blames(err error, path string) bool {
	refusal, ok := errors.AsType[*apierr.Error](err)
	return ok && slices.ContainsFunc(refusal.Problems, func(p apierr.Problem) bool {
		return strings.HasPrefix(p.Pointer+"/", "/"+strings.ReplaceAll(path, ".", "/")+"/")
	})
}

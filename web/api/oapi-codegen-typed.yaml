# ClientWithResponses, its response types and the enums' Valid methods. The options must match oapi-codegen.yaml.
package: api
output: typed.gen.go
generate: {models: true, client: true}
output-options:
  skip-prune: true
  prefer-skip-optional-pointer: true
  prefer-skip-optional-pointer-with-omitzero: true
  user-templates:
    constants.tmpl: templates/enum-valid.tmpl
    additional-properties.tmpl: templates/empty.tmpl
    client.tmpl: templates/empty.tmpl
    param-types.tmpl: templates/empty.tmpl
    request-bodies.tmpl: templates/empty.tmpl
    typedef.tmpl: templates/empty.tmpl
    union.tmpl: templates/empty.tmpl
    union-and-additional-properties.tmpl: templates/empty.tmpl
  overlay: {path: overlay.yaml}

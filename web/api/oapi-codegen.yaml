# The types and Client. oapi-codegen-typed.yaml generates the rest.
package: api
output: api.gen.go
generate: {models: true, client: true}
output-options:
  skip-prune: true
  skip-enum-validate: true
  prefer-skip-optional-pointer: true
  prefer-skip-optional-pointer-with-omitzero: true
  user-templates: {client-with-responses.tmpl: templates/empty.tmpl}
  overlay: {path: overlay.yaml}

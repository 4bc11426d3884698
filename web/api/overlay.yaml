overlay: 1.1.0
info: {title: Changes to the OpenAPI document for the Go client, version: '1'}
actions:
  # The client's methods have no arguments for long polling. A RequestEditorFn can add them to any GET.
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/Wait')]", remove: true}
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/Index')]", remove: true}
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/Until')]", remove: true}
  # These methods were released without arguments, so their filters need a RequestEditorFn too.
  - {target: "$.paths['/drills','/drill-plans/{name}/failover','/reports','/drafts','/windows','/audit/node','/notifications/deliveries'].get.parameters", remove: true}
  # Only the reference's own links and search form use its parameters.
  - {target: "$.paths['/docs'].get.parameters", remove: true}
  # These responses keep their field YAML200.
  - {target: "$.paths['/config'].get.responses['200'].content", update: {application/yaml: {schema: {type: string}}}}
  - {target: "$.paths['/revisions/{revision}/config'].get.responses['200'].content", update: {application/yaml: {schema: {type: string}}}}
  # SafetyRule.AtLeast has an unnamed struct type, which released programs spell out, so it cannot gain a field.
  # safety_rule.go maps AtLeastHealthy to atLeast.healthy.
  - {target: "$.components.schemas.SafetyRule.properties.atLeast.properties.healthy", remove: true}
  - target: "$.components.schemas.SafetyRule.properties"
    update:
      atLeastHealthy:
        type: boolean
        description: is atLeast.healthy in JSON. If set, endpoints that are down or await their first verdict do not count.
        x-go-json-ignore: true

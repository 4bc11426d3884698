overlay: 1.1.0
info: {title: Changes to the OpenAPI document for the server's routes, version: '1'}
actions:
  # Package web reads these parameters in one place each, so the handlers have no arguments for them.
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/Wait')]", remove: true}
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/Index')]", remove: true}
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/Until')]", remove: true}
  - {target: "$.paths['/docs'].get.parameters", remove: true}
  - {target: "$.paths['/drills','/drill-plans/{name}/failover','/reports','/drafts','/windows','/audit/node','/notifications/deliveries'].get.parameters", remove: true}
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/X-Reason')]", remove: true}
  - {target: "$.paths[*][*].parameters[?(@['$ref'] == '#/components/parameters/X-Override')]", remove: true}
  # web/config_objects.go serves the configuration objects of every kind.
  - {target: "$.paths[*][?(@['x-object'])]", remove: true}

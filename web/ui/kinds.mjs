// Writes the kinds of object of the configuration, which openapi.yaml marks with x-object, for the pages that go through all of them.
import { readFileSync, writeFileSync } from 'node:fs'
import { parse } from 'yaml'

const { paths, components } = parse(readFileSync('../openapi.yaml', 'utf8'))
const lists = Object.entries(components.schemas.Config.properties)
const kinds = []
for (const [path, { get }] of Object.entries(paths)) {
  if (!get?.['x-object'] || !path.endsWith('/{name}')) continue
  const schema = get.responses['200'].content['application/json'].schema.$ref
  const [list] = lists.find(([, { items }]) => items.$ref === schema)
  kinds.push({ name: get['x-object'], list, path: path.replace('/{name}', '') })
}
writeFileSync(
  'src/api/kinds.gen.ts',
  `/** The kinds of object of the configuration: how a change names one, its list in the document, and its path. */
export const kinds: readonly { name: string, list: string, path: string }[] = ${JSON.stringify(kinds, null, 2)}
`,
)

import { readFileSync } from 'node:fs'

import type { Plugin } from 'vite'

/** `virtual:clouds`: the cloud regions that a node knows, each with its city or airport code. */
export function clouds(): Plugin {
  const id = 'virtual:clouds'
  return {
    name: 'clouds',
    resolveId: (source) => (source === id ? '\0' + id : undefined),
    load(source) {
      if (source !== '\0' + id) return
      const lines = readFileSync(new URL('../../policy/answers/geo/gen/clouds.tsv', import.meta.url), 'utf8')
        .split('\n')
        .filter((line) => line && !line.startsWith('#'))
      const places = lines
        .map((line) => line.split('\t'))
        .map((fields) => [fields[0], fields.at(-1)?.replace('IATA:', '')])
      return `export default ${JSON.stringify(Object.fromEntries(places))}`
    },
  }
}

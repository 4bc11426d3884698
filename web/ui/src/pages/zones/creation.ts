import { write } from '../../api/client'
import type { Written } from './Warnings'

/** Creates the zone that the node suggests. `servers` is a typed list, and may be empty. */
export async function createZone(
  name: string,
  servers: string,
  contact: string,
  why: string,
  override: string[],
): Promise<{ body: Written }> {
  const nameservers = servers.replace(/\s*=\s*/g, '=').match(/[^\s,;]+/g) ?? []
  const { changes, warnings, steps } = (
    await write('post', '/suggestions/zone', { body: { name, nameservers, contact } })
  ).body

  const reason = why.trim() || `Create zone ${name}`
  const { body } = await write('post', '/changes', { body: { reason, changes } }, { override })
  return { body: { revision: body.revision, warnings: [...warnings, ...body.warnings], steps } }
}

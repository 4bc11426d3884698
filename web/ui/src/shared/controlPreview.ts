import type { Query, QueryClient } from '@tanstack/react-query'

import { type Got, type Schemas, read } from '../api/client'
import { percent } from './shares'
import { servicesAt } from './targets'

/** What the dialog of a control on these targets shows of a query, if anything. */
function shownOf({ queryKey: [path, detail], state: { data } }: Query, targets: string[]): unknown {
  if (!data) return undefined
  if (detail === 'rehearsal') return (data as Schemas['ControlRehearsal']).warnings

  const { body } = data as Got<unknown>
  if (path === '/controls')
    return (body as Schemas['ControlList']).items.filter((c) => targets.includes(c.target)).map((c) => c.id)
  if (path === '/config' && typeof detail === 'object') return servicesAt(body as Schemas['Config'], ...targets)

  const effect = path === '/answers' ? (body as Schemas['Answers']).difference : undefined
  return effect && [percent(effect.moved), [...new Set(effect.moves.map((m) => m.to))].sort()]
}

/** The preview in the open dialog of a control, and a way to refresh it, for `writeAsSeen`. */
export function controlPreview(cache: QueryClient, targets: string[], etag?: string) {
  const queries = cache.getQueryCache().findAll({ type: 'active', predicate: (q) => !!shownOf(q, targets) })
  const shown = () => queries.map((q) => shownOf(q, targets))
  return {
    seen: { etag, body: shown() },
    reread: async () => {
      const latest = await read('/controls') // first, so that the preview is no older than the revision
      await cache.refetchQueries({ predicate: (q) => queries.includes(q) }, { throwOnError: true })
      return { etag: latest.etag, body: shown() }
    },
  }
}

import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'

import { replaced } from '../../api/addresses'
import { write } from '../../api/client'
import { useSharing } from '../../api/sharing'
import { type Part, issuesOf } from './model/changes'
import { type Json, listOf, objectOf, textOf, valueAt } from './model/json'
import { nameOf } from './model/objects'
import type { Work } from './useWork'

interface Move {
  from: string[]
  to: string[]
}

function addressesIn(doc?: Json): Map<string, string[]> {
  const endpoints = listOf(valueAt(doc, '/pools/0/endpoints')).map(objectOf)
  return new Map(
    endpoints.map((e) => [nameOf(e), [e.address, ...listOf(e.addresses), e.hostname].filter(Boolean).map(textOf)]),
  )
}

/** The addresses that an edit of a pool replaces. An endpoint that is also renamed is recognized by its position. */
function movesOf({ base, doc }: Work): Move[] {
  const before = addressesIn(base?.doc)
  const after = addressesIn(doc)
  const names = [...after.keys()]

  return [...before].flatMap(([name, was], i) => {
    const renamed = before.size === after.size && !before.has(names[i]!)
    const is = after.get(name) ?? (renamed ? after.get(names[i]!)! : [])
    return replaced(was, is) ?? []
  })
}

/** Forms warn of owners and do not refuse, so this forces the edit. */
async function suggest({ from, to }: Move, signal: AbortSignal) {
  const body = { action: 'replaceServer', address: from.join('+'), newAddress: to.join('+'), force: true }
  return (await write('post', '/suggestions/edit', { body, signal })).body
}

/**
 * Finds the other users of the addresses that a pool's form changes. If the user includes them, `parts` replaces the
 * addresses everywhere. They must come before the write of the pool itself.
 */
export function useReaddress(work: Work, enabled: boolean) {
  const moves = movesOf(work)
  const addresses = [...new Set(moves.flatMap((m) => m.from))]
  const { users, error, pending } = useSharing(`pool/${nameOf(valueAt(work.base?.doc, '/pools/0'))}`, addresses)

  const included = !!work.everywhere && moves.length > 0
  const now = included ? JSON.stringify(moves) : ''
  const [asked] = useDebouncedValue(now, 400)
  const query = useQuery({
    queryKey: ['/config', 'readdress', asked],
    enabled: enabled && asked !== '',
    gcTime: 0,
    queryFn: ({ signal }) => Promise.all((JSON.parse(asked) as Move[]).map((move) => suggest(move, signal))),
  })

  const current = included && asked === now
  const edits = (current && query.data) || []
  return {
    sharing: { addresses, users, error, included },
    parts: edits.flatMap((e) => e.changes).map((change): Part => ({ at: '/others', change })),
    advice:
      edits.length > 0
        ? {
            notes: [...new Set(edits.flatMap((e) => e.notes))],
            warnings: [...new Set(edits.flatMap((e) => e.warnings))],
          }
        : undefined,
    issues: current && query.error ? issuesOf(query.error, []) : [],
    pending: pending || (included && (!current || query.isPending)),
  }
}

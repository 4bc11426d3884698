import { useQueries, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { read } from '../../api/client'
import { get } from '../../api/queries'

export const colors = 10 // that people tell apart

const group = 5 // the first five colours differ most, so they are used up first
const mostTracked = 2 * colors // regions

const hash = (name: string) => [...name].reduce((sum, c) => (sum * 31 + c.charCodeAt(0)) % 65_521, 0)

/** Gives each name the colour that its hash selects, or the next free one. No name affects those before it. */
export function assignColors(names: readonly string[]): Map<string, number> {
  const assigned = new Map<string, number>()
  const taken = new Set<number>()

  for (const name of new Set(names)) {
    if (taken.size === colors) taken.clear()

    const first = taken.size < group ? 0 : group
    let step = hash(name)
    while (taken.has(first + (step % group))) step++

    taken.add(first + (step % group))
    assigned.set(name, first + (step % group))
  }
  return assigned
}

/**
 * The regions in the order of their revisions, so that a new one comes last. So does an edited one, which can make it
 * swap colours with another. Empty if there are very many.
 */
function useRegionsByAge(): string[] {
  const all = useQuery(get('/regions')).data?.body.items ?? []
  const regions = all.length <= mostTracked ? all : []
  const names = regions.map((r) => r.name)
  const queries = regions.map((region) => ({
    queryKey: ['/regions/{name}', 'revision', region], // only an edit changes that
    queryFn: () => read('/regions/{name}', { params: { path: { name: region.name } } }),
    staleTime: 'static' as const,
  }))
  const revisions = useQueries({ queries }).map((q) => Number(/\d+/.exec(q.data?.etag ?? '')?.[0] ?? Number.MAX_VALUE))

  return names.toSorted((a, b) => revisions[names.indexOf(a)]! - revisions[names.indexOf(b)]!)
}

/**
 * Returns the colour of each region, which is the same on every page and stays when a region is added. Of very many
 * regions, a few that are `used` get distinct colours, and otherwise the name alone decides.
 */
export function useRegionColors(names: readonly string[], used: readonly string[] = names): (name: string) => string {
  const key = [...useRegionsByAge(), ...(used.length <= colors ? used.toSorted() : [])].join('\n')
  return useMemo(() => {
    const assigned = assignColors(key.split('\n'))
    return (name) =>
      !name || name === 'no region' ? 'var(--m-land)' : `var(--m-cat-${assigned.get(name) ?? hash(name) % colors})`
  }, [key])
}

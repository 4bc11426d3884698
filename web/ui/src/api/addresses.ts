import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from './client'
import { get } from './queries'

/** The addresses of an endpoint, or its host name. */
export const addressesOf = (e: Schemas['Endpoint']): string[] => [e.address ?? e.addresses ?? e.hostname ?? []].flat()

/** The addresses of all endpoints, by ID. */
export function useAddresses(): Map<string, string[]> {
  const pools = useQuery(get('/pools')).data?.body.items
  return useMemo(
    () =>
      new Map(pools?.flatMap((p) => p.endpoints.map((e) => [`endpoint/${p.name}/${e.name}`, addressesOf(e)] as const))),
    [pools],
  )
}

/** What replaces what when a server's addresses change. Those that stay are left out, unless that would empty a side. */
export function replaced(was: string[], is: string[]): { from: string[]; to: string[] } | undefined {
  const from = was.filter((a) => !is.includes(a))
  const to = is.filter((a) => !was.includes(a))

  if (was.length === 0 || is.length === 0 || from.length + to.length === 0) return undefined
  return from.length > 0 && to.length > 0 ? { from, to } : { from: was, to: is }
}

/** The addresses in a field, which people separate by commas, spaces or "+". */
export const typedAddresses = (text: string): string[] => text.split(/[\s,+]+/).filter(Boolean)

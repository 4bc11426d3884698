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

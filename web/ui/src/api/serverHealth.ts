import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { State } from '../shared/Status'
import type { Schemas } from './client'
import { get } from './queries'
import { type Server, useServers } from './servers'
import { type Standing, merged } from './standing'

export interface ServerHealth {
  server: Server
  state: State
  parts: Schemas['ServerSummary'][] // several if its endpoints differ in their further addresses
}

/** Polls a long list less often. Events still refresh it at once. */
function pollEvery(items: Schemas['ServerSummary'][] = []): number {
  const size = items.reduce((sum, item) => sum + item.endpoints.length, 0)
  return size < 5_000 ? 5_000 : 30_000
}

/** Every server with its state. `list` is undefined until that has loaded. */
export function useServerHealth(enabled = true) {
  const servers = useServers()
  const query = useQuery({
    ...get('/servers', { params: { query: { brief: true } } }),
    enabled,
    refetchInterval: (q) => pollEvery(q.state.data?.body.items),
  })
  const items = query.data?.body.items

  const list = useMemo(() => {
    if (!items) return undefined

    const byEndpoint = new Map(items.flatMap((item) => item.endpoints.map((id) => [id, item])))
    return servers.all.map((server): ServerHealth => {
      const parts = [...new Set(server.endpoints.flatMap((id) => byEndpoint.get(id) ?? []))]
      return { server, parts, state: merged(parts.map((part) => part.state)) }
    })
  }, [items, servers])
  return { query, list }
}

/** Adds the number of servers to the standings of regions, whose own counts are of endpoints. A degraded one is not up. */
export function useServerCounts(standings: Map<string, Standing>): Map<string, Standing> {
  const shared = useServers().all.some((server) => server.endpoints.length > 1)
  const { list } = useServerHealth(shared)

  return useMemo(() => {
    const byRegion = Map.groupBy(list ?? [], (health) => health.server.region)
    const counts = (own?: ServerHealth[]) => own && { all: own.length, up: own.filter((s) => s.state === 'up').length }

    return new Map(
      [...standings].map(([region, s]) => [
        region,
        { ...s, servers: shared ? counts(byRegion.get(region)) : { all: s.all, up: s.count.up } },
      ]),
    )
  }, [standings, list, shared])
}

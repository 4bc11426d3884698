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

/** Adds the number of servers to the standings of regions, whose own counts are of endpoints. */
export function countingServers(standings: Map<string, Standing>, list: ServerHealth[] = []): Map<string, Standing> {
  const byRegion = Map.groupBy(list, (health) => health.server.region)
  return new Map(
    [...standings].map(([region, standing]) => {
      const own = byRegion.get(region)
      const servers = own && { all: own.length, up: own.filter((s) => ['up', 'degraded'].includes(s.state)).length }
      return [region, { ...standing, servers }]
    }),
  )
}

const many = 2_000 // servers, from which the list is polled less often; events still refresh it

/** Every server with its state. `list` is undefined until that has loaded. */
export function useServerHealth() {
  const servers = useServers()
  const query = useQuery({ ...get('/servers'), refetchInterval: servers.all.length < many ? 5_000 : 30_000 })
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

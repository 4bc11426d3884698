import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from './client'
import { get } from './queries'
import { type Server, noServers, serverList, useServers } from './servers'
import { type Standing, working } from './standing'

export type ServerHealth = Schemas['ServerSummary']

/** Polls a long list less often. A change still refreshes it at once. */
function pollEvery(items: ServerHealth[] = []): number {
  const size = items.reduce((sum, item) => sum + item.endpoints.length, 0)
  return size < 5_000 ? 5_000 : 30_000
}

/** Every server with its state. `list` is undefined until that has loaded. */
export function useServerHealth(enabled = true) {
  const query = useQuery({ ...serverList, enabled, refetchInterval: (q) => pollEvery(q.state.data?.body.items) })
  return { query, list: query.data?.body.items }
}

/** The health of a server that has several endpoints. It is undefined for any other, and until it has loaded. */
export function useServerState(server?: Server): ServerHealth | undefined {
  const enabled = !!server && server.endpoints.length > 1
  const query = { merged: true, brief: true, address: server?.addresses[0] }
  const { data } = useQuery({ ...get('/servers', { params: { query } }), enabled, refetchInterval: 5_000 })

  return enabled
    ? data?.body.items.find((item) => item.region === server.region && item.name === server.name)
    : undefined
}

/** Whether a server passes its probes, even if it is drained. */
const works = (s: ServerHealth) => s.state === 'up' || s.label?.drainedUp === s.endpoints.length

/** Adds the number of servers to the standings of regions, whose own counts are of endpoints. A degraded one is not up. */
export function useServerCounts(standings: Map<string, Standing>): Map<string, Standing> {
  const servers = useServers()
  const shared = useMemo(() => servers.all.some((server) => server.endpoints.length > 1), [servers])
  const { list } = useServerHealth(shared)
  const oneEach = servers !== noServers && !shared // so endpoints can be counted instead

  return useMemo(() => {
    const byRegion = Map.groupBy(list ?? [], (health) => health.region)
    const counts = (own?: ServerHealth[]) => own && { all: own.length, up: own.filter(works).length }

    return new Map(
      [...standings].map(([region, s]) => [
        region,
        {
          ...s,
          servers: oneEach
            ? { all: working(s).all, up: working(s).up - s.count.degraded }
            : counts(byRegion.get(region)),
        },
      ]),
    )
  }, [standings, list, oneEach])
}

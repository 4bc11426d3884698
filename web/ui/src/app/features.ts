import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { useSession } from '../api/guard'
import { get } from '../api/queries'
import { useServers } from '../api/servers'
import type { pages } from './nav'

const largeFleet = 1_000 // endpoints; the sidebar does not read so many servers just to see their names

const size = (list: { data?: { body: { items: unknown[] } } }) => list.data?.body.items.length ?? 0

/** Whether the feature of each optional page is in use. Everybody needs the pages that are not listed. */
export function useFeatures(): Partial<Record<(typeof pages)[number]['to'], boolean>> {
  const admin = useSession().data?.body.role === 'admin'
  const regions = useQuery(get('/regions')).data?.body.items ?? []
  const pools = useQuery(get('/pools')).data?.body.items ?? []
  const zones = useQuery(get('/zones'))
  const secondaries = useQuery(get('/secondary-zones'))
  const transfers = useQuery(get('/zone-transfers'))
  const signing = useQuery(get('/signing-policies'))
  const templates = useQuery(get('/templates'))
  const rules = useQuery(get('/safety-rules'))
  const plans = useQuery(get('/drill-plans'))
  const drills = useQuery(get('/drills', { params: { query: { brief: true, limit: 1 } } }))
  const users = useQuery({ ...get('/users'), enabled: admin })

  // Creating a service also creates a zone, regions, pools and a monitor, but it names no server.
  const large = pools.reduce((sum, pool) => sum + pool.endpoints.length, 0) >= largeFleet
  const servers = useServers(pools.length > 0 && !large)
  const named = useMemo(() => servers.all.some((s) => s.name !== s.addresses[0]), [servers])
  const ownPools = large || named

  return {
    '/pools': ownPools,
    '/regions': ownPools,
    '/monitors': ownPools,
    '/templates': size(templates) > 0,
    '/zones': size(zones) > 1 || [secondaries, transfers, signing].some(size),
    '/capacity': [...regions, ...pools].some((o) => o.capacity),
    '/drills': [plans, drills].some(size),
    '/safety-rules': size(rules) > 0,
    '/access': size(users) > 0,
    '/what-if': false,
    '/queries': false,
  }
}

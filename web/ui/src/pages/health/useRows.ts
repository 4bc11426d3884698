import { useDebouncedValue } from '@mantine/hooks'
import { keepPreviousData, useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { useServicesOf } from '../../api/poolServices'
import { get } from '../../api/queries'
import { useServerHealth } from '../../api/serverHealth'
import { checkedBy, inPoolOrder, isIn, pageOf, rowOf, searchRows } from './rows'

export const pageSize = 200
export const notUp = ['degraded', 'down', 'drained', 'unknown']

const limit = 600 // endpoints whose probes are loaded at once

interface Filters {
  q?: string
  state?: string
  monitor?: string
  after?: string
}

/** The health of all endpoints or, if there are `many`, of those that are not up and those on the current page. */
function useDetails({ q: typed, monitor, after }: Filters, many: boolean) {
  const [q] = useDebouncedValue(typed, 250)
  const polled = (query: Filters) => ({
    ...get('/health', { params: { query: { ...query, limit } } }),
    refetchInterval: 5_000,
  })

  const page = useQuery({ ...polled(many ? { q, monitor, after } : {}), placeholderData: keepPreviousData }).data
  const failures = useQuery({ ...polled({ state: 'down,degraded,drained' }), enabled: many }).data
  const unknown = useQuery({ ...polled({ state: 'unknown' }), enabled: many }).data // apart, so as to hide no failure

  return useMemo(() => {
    const items = (many ? [unknown, failures, page] : [page]).flatMap((got) => got?.body.items ?? [])
    return new Map(items.map((e) => [e.endpoint, e]))
  }, [page, failures, unknown, many])
}

/** One page of the servers that match the filters. `found` ignores the filter by state. */
export function useRows(filters: Filters) {
  const { q = '', state, monitor, after } = filters
  const pools = useQuery(get('/pools'))
  const { query, list } = useServerHealth()
  const servicesOf = useServicesOf()
  const items = pools.data?.body.items
  const details = useDetails(filters, (items ?? []).reduce((sum, pool) => sum + pool.endpoints.length, 0) > limit)

  const sorted = useMemo(() => inPoolOrder(list ?? [], items ?? []), [list, items])
  const all = useMemo(() => sorted.map((health) => rowOf(health, details)), [sorted, details])
  const found = useMemo(() => {
    const checked = monitor && checkedBy(monitor, items ?? [])
    const rows = checked ? all.filter((row) => row.server.endpoints.some((id) => checked.has(id))) : all
    return searchRows(rows, q, servicesOf)
  }, [all, q, monitor, items, servicesOf])

  const page = useMemo(() => {
    const states = state === 'wrong' ? notUp : state?.split(',')
    const matching = states ? found.filter((row) => isIn(row, states)) : found
    return { ...pageOf(matching, pageSize, after), matching: matching.length }
  }, [found, state, after])

  return { ...page, found, empty: all.length === 0, servicesOf, pools, query }
}

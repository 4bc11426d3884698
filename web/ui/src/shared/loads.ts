import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from '../api/client'
import { get } from '../api/queries'
import { loadText } from './number'
import { percents } from './shares'

type Pool = Schemas['Pool']

/** The reported load of a region. A region has a share only if every region has a load. */
export interface RegionLoad {
  region: string
  load?: number
  share?: number
  text: string
}

export const loadsQuery = { ...get('/load'), refetchInterval: 5_000, meta: { rest: 5_000 } } as const

const sum = (values: (number | undefined)[]) =>
  values.includes(undefined) ? undefined : values.reduce<number>((total, v) => total + v!, 0)

/**
 * Returns each region's load, largest first, or nothing if no region has one. The load is the region's own report, or else
 * the sum of its pools or their endpoints. A sum with a missing part is not a load. With `only`, just those pools count.
 */
export function regionLoads(
  reports: readonly Pick<Schemas['Load'], 'target' | 'value'>[],
  pools: readonly Pool[],
  only?: readonly string[],
): RegionLoad[] | undefined {
  const reported = new Map(reports.map((r) => [r.target, r.value]))
  const counted = only && new Set(only)
  const parts = new Map<string, { counts: boolean; load?: number }[]>() // by region, one for each pool
  for (const pool of pools) {
    const regionOf = (e: Schemas['Endpoint']) => e.region || pool.region || ''
    const regions = new Set(pool.endpoints.map(regionOf))
    for (const region of regions) {
      const whole = regions.size === 1 ? reported.get(`pool/${pool.name}`) : undefined
      const endpoints = pool.endpoints.filter((e) => regionOf(e) === region)
      const load = whole ?? sum(endpoints.map((e) => reported.get(`endpoint/${pool.name}/${e.name}`)))
      if (!parts.has(region)) parts.set(region, [])
      parts.get(region)!.push({ counts: !counted || counted.has(pool.name), load })
    }
  }

  const loads = [...parts]
    .flatMap(([region, all]) => {
      const own = all.filter((p) => p.counts)
      const whole = own.length === all.length ? reported.get(`region/${region}`) : undefined
      return own.length > 0 ? [{ region, load: whole ?? sum(own.map((p) => p.load)) }] : []
    })
    .filter((r) => r.region || r.load !== undefined) // nobody can report on "no region"
    .sort((a, b) => (b.load ?? -1) - (a.load ?? -1))
  if (loads.every((r) => r.load === undefined)) return undefined

  const total = sum(loads.map((r) => r.load))
  if (!total) return loads.map((r) => ({ ...r, text: r.load === undefined ? 'not reported' : loadText(r.load) }))
  const texts = percents(loads.map((r) => r.load! / total))
  return loads.map((r, i) => ({ ...r, share: r.load! / total, text: `${loadText(r.load)} (${texts[i]})` }))
}

/** The loads that are reported now, as `regionLoads` returns them. Loads that could not be refreshed are dropped. */
export function useRegionLoads(only?: readonly string[]): RegionLoad[] | undefined {
  const loads = useQuery(loadsQuery)
  const reports = loads.isError ? undefined : loads.data?.body.items
  const pools = useQuery(get('/pools')).data?.body.items
  return useMemo(() => regionLoads(reports ?? [], pools ?? [], only), [reports, pools, only])
}

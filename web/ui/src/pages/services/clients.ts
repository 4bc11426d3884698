import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { type PoolHealth, type Standing, poolsOf, standing } from '../../api/standing'
import type { State } from '../../shared/Status'
import { badgeOf } from '../incidents/states'

/** How a service stands. `word` replaces the state's own word where that would mislead. */
export interface ServiceStanding extends Standing {
  word?: string
  sign?: State // drawn beside `word` in place of the state's own, as in the service's history
  unmonitored: boolean
}

/** The state of each service by name. One that is down on one side only is "inside down" or "outside down". */
export function clientStates(report: Pick<Schemas['StatusReport'], 'byService' | 'downSides'>): Record<string, string> {
  const states = { ...report.byService }
  for (const [name, side] of Object.entries(report.downSides ?? {})) states[name] = `${side} down`
  return states
}

/** What the clients of each service get, by the service's name, as `meridian status` counts it. */
export function useClientStates(): Record<string, string> | undefined {
  const query = get('/status', { params: { query: { byService: true } } })
  const { byService, downSides } = useQuery({ ...query, refetchInterval: 5_000 }).data?.body ?? {}
  return useMemo(() => byService && clientStates({ byService, downSides }), [byService, downSides])
}

const shown: Record<string, Pick<ServiceStanding, 'state' | 'word' | 'sign'> | undefined> = {
  up: { state: 'up' },
  down: { state: 'down', word: 'down' },
  'inside down': { state: 'down', word: 'inside down' },
  'outside down': { state: 'down', word: 'outside down' },
  degraded: { state: 'degraded', word: 'with errors' },
  fallback: { state: 'degraded', word: 'served elsewhere', sign: badgeOf('fallback').state },
  unmonitored: { state: 'unknown', word: 'not monitored' },
}

/** Presents the node's judgement of a service, `clients`, with the counts of its endpoints. */
export function serviceStanding(
  service: Schemas['Service'],
  templates: Map<string, unknown>,
  byPool: Map<string, PoolHealth[]>,
  clients = 'unknown',
): ServiceStanding {
  return {
    ...standing([...poolsOf(service, templates)].flatMap((p) => byPool.get(p) ?? [])),
    state: 'unknown',
    ...shown[clients],
    unmonitored: clients === 'unmonitored',
  }
}

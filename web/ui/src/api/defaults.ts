import { useQuery } from '@tanstack/react-query'

import { clusterQuery } from './guard'

/** The feature level from which confirm, maxFailureRate, lastResort and ttl have their present defaults. */
export const safeDefaultsLevel = 21

/** The TTL, in seconds, the last resort and the families of a service that sets none of them. */
export function useServiceDefaults(): { ttl: number; lastResort: 'all' | 'responsive'; families?: 'together' } {
  const level = useQuery({ ...clusterQuery, select: ({ body }) => body.feature?.level ?? 0 }).data ?? safeDefaultsLevel
  return level < safeDefaultsLevel
    ? { ttl: 60, lastResort: 'all', families: 'together' }
    : { ttl: 30, lastResort: 'responsive' }
}

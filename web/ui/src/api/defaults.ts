import { useQuery } from '@tanstack/react-query'

import { clusterQuery } from './guard'

/** The feature level from which confirm, maxFailureRate, lastResort and ttl have their present defaults. */
export const safeDefaultsLevel = 21

/** The TTL, in seconds, and the last resort of a service that sets neither. */
export function useServiceDefaults(): { ttl: number; lastResort: 'all' | 'responsive' } {
  const level = useQuery({ ...clusterQuery, select: ({ body }) => body.feature?.level ?? 0 }).data ?? safeDefaultsLevel
  return level < safeDefaultsLevel ? { ttl: 60, lastResort: 'all' } : { ttl: 30, lastResort: 'responsive' }
}

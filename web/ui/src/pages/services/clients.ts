import { useQuery } from '@tanstack/react-query'

import { get } from '../../api/queries'
import type { ServiceStanding } from './sides'

/** What the clients of each service get, by the service's name, as `meridian status` counts it. */
export function useClientStates(): Record<string, string> | undefined {
  const query = get('/status', { params: { query: { byService: true } } })
  return useQuery({ ...query, refetchInterval: 10_000 }).data?.body.byService
}

const shown: Record<string, Pick<ServiceStanding, 'state' | 'word'> | undefined> = {
  down: { state: 'down' },
  degraded: { state: 'degraded', word: 'with errors' },
  fallback: { state: 'degraded', word: 'on a fallback' },
  unknown: { state: 'unknown' },
}

/** Corrects a service that is up by its endpoints, but whose clients do not all get their first choice. */
export const withClients = (standing: ServiceStanding, clients = 'up'): ServiceStanding =>
  standing.state === 'up' ? { ...standing, ...shown[clients] } : standing

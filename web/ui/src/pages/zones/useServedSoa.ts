import { useQuery } from '@tanstack/react-query'

import { read } from '../../api/client'

export const serialOf = (soa: string) => soa.split(/\s+/)[2]

/** The SOA record that queries get. Its serial differs from the stored record's once Meridian manages the serial. */
export function useServedSoa(zone: string): string | undefined {
  return useQuery({
    queryKey: ['/zones/{zone}/soa', zone], // under /zones, so that a change to the zone refreshes it
    queryFn: ({ signal }) => read('/explain', { params: { query: { name: zone, type: 'SOA' } } }, signal),
    refetchInterval: 10_000, // failovers and new signatures raise the serial too
  }).data?.body.distribution[0]?.answers[0]
}

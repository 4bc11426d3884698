import { useQuery } from '@tanstack/react-query'

import { parseDuration } from '../shared/Time'
import { useFreshness } from './freshness'
import { get } from './queries'
import { useLive } from './events'

export const ranks = ['viewer', 'operator', 'editor', 'admin'] as const
export type Rank = (typeof ranks)[number]

export const sessionQuery = { ...get('/session'), retry: false, staleTime: 60_000 } as const

/** The session, and what it may. */
export function useSession() {
  return useQuery(sessionQuery)
}

// Together with the header's poll of the status, an idle page makes under 20 requests a minute.
export const clusterQuery = { ...get('/cluster'), refetchInterval: 3_500, retry: 1 } as const

/** The cluster as this node sees it, never older than a few seconds. */
export function useCluster() {
  return useQuery(clusterQuery)
}

/** What is wrong with what this page shows, if anything: then it is read only. */
export function useStale(): string | undefined {
  const lost = useLive((l) => l.state === 'lost')
  const cluster = useQuery({ ...clusterQuery, select: ({ body }) => !!body.leader }) // which is seldom another one, as its ages are
  const { silent } = useFreshness()
  if (silent || cluster.isError) return 'This node is not responding.'
  if (lost) return 'The live connection was lost.'
  if (cluster.data === false) return 'This node has no leader, so health may be out of date. Changes are blocked until it reaches a majority of nodes. DNS keeps working.'
  return undefined
}

/** Whether a drain can name a server by its hostname, which needs feature level 16. */
export function useHostnameDrains(): boolean {
  return useQuery({ ...clusterQuery, select: ({ body }) => (body.feature?.level ?? 0) >= 16 }).data ?? false
}

const mostLag = 10_000 // of a node behind its leader

/** Whether the page has failed to refresh what it shows, or its node has fallen behind the leader. */
export function useOutOfDate(): boolean {
  const lost = useLive((l) => l.state === 'lost')
  const behind = useQuery({ ...clusterQuery, select: ({ body }) => !!body.leader && parseDuration(body.stateAge) > mostLag })
  const { lastUpdate } = useFreshness()
  return lost || behind.isError || !!behind.data || lastUpdate !== undefined
}

/** Why a write is not to be made now, for a button that is disabled with its reason; undefined: it may. */
export function useWhyNot(needs: Rank): string | undefined {
  const reason = useStale()
  const session = useSession()
  if (reason) return reason
  const role = session.data?.body.role
  if (!role) return 'You are not logged in.'
  if (ranks.indexOf(role as Rank) < ranks.indexOf(needs)) return `This needs the ${needs} role. Your role is ${role}.`
  return undefined
}

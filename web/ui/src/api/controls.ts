import { useQuery } from '@tanstack/react-query'

import type { Schemas } from './client'
import { get } from './queries'
import type { Servers } from './servers'

export type Control = Schemas['Control']

/** Whether a control takes all traffic off its target. A share of 0 % acts as a drain. */
export const drains = (c: Control): boolean => c.action === 'drain' || (c.action === 'share' && c.share === 0)

const actionNames: Record<string, string> = { drain: 'Drain', share: 'Traffic limit' }

/** "Drain", "Traffic limit" or "Override". */
export const controlKind = (c: Control): string => actionNames[c.action] ?? 'Override'

/** A control and those that were set with it on the same server. One address may not cover all of its pools. */
export function setTogether(id: string, controls: readonly Control[], servers: Servers): Control[] {
  const own = controls.find((c) => c.id === id)
  if (!own) return []

  const addresses = servers.of(own.target)?.addresses ?? []
  const sameServer = (c: Control) => servers.of(c.target)?.addresses.some((a) => addresses.includes(a))
  const sameWrite = (c: Control) =>
    c.createdAt === own.createdAt && c.actor === own.actor && c.action === own.action && c.reason === own.reason
  return [own, ...controls.filter((c) => c !== own && sameWrite(c) && sameServer(c))]
}

const underWay = (c: Control) =>
  drains(c) && !c.local && c.kept !== undefined && (c.window.state !== 'drained' || c.tail?.state === 'flowing')

function pollEvery(controls: Control[] = []): number | false {
  if (controls.some(underWay)) return 2_000
  return controls.some(drains) && 10_000
}

/** All controls. Polls while there is a drain: no event reports that another node has caught up, or that a window has reopened. */
export function useControls() {
  return useQuery({ ...get('/controls'), refetchInterval: (q) => pollEvery(q.state.data?.body.items) })
}

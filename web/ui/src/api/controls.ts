import { useQuery } from '@tanstack/react-query'

import type { Schemas } from './client'
import { get } from './queries'
import type { Servers } from './servers'

export type Control = Schemas['Control']

/** Whether a control takes all traffic off its target. A share of 0 % acts as a drain. */
export const drains = (c: Control): boolean => c.action === 'drain' || (c.action === 'share' && c.share === 0)

const actionNames: Record<string, string> = { drain: 'Drain', share: 'Traffic limit' }

/** Whether a control is a simulated outage, which only a drill can set. */
export const isSimulated = (c: Control): boolean => c.action === 'force-down' && !!c.drill

/** "Drain", "Traffic limit", "Simulated outage" or "Forced state". */
export const controlKind = (c: Control): string =>
  isSimulated(c) ? 'Simulated outage' : (actionNames[c.action] ?? 'Forced state')

/** The verb that ends a control, and the same with its object: "Undrain us-east". `name` is that of the target. */
export function ending(c: Control | undefined, name: string): { verb: string; phrase: string } {
  if (!c || c.action === 'drain') return { verb: 'Undrain', phrase: `Undrain ${name}` }
  if (isSimulated(c)) return { verb: 'End', phrase: `End the simulated outage of ${name}` }
  return { verb: 'Lift', phrase: `Lift the ${controlKind(c).toLowerCase()} on ${name}` }
}

/** When a control ends: at a time, or in words. A drill's expiry is only its time limit, so it is not the end. */
export function endOf(c: Pick<Control, 'action' | 'drill' | 'expiresAt'>): { at?: string; words?: string } {
  if (c.drill) return { words: 'with the drill' }
  if (c.expiresAt) return { at: c.expiresAt }
  return { words: c.action === 'drain' ? 'when undrained' : 'when lifted' }
}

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

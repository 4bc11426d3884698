import { type State, states, urgency } from '../shared/Status'
import { parseDuration } from '../shared/Time'
import type { Schemas } from './client'

export type EndpointHealth = Schemas['EndpointHealth']
export type PoolHealth = Schemas['PoolHealth']

export type Label = Schemas['StateLabel']

export interface Standing {
  state: State
  label?: Label // the node's words, where the state would hide something
  drainedUp: number // the drained ones that pass their probes
  drainedUnknown: number // the drained ones that are not measured
  up: number // including the degraded ones
  all: number
  count: Record<State, number>
  unchecked: number // of the unknown, those that nothing checks
  servers?: { up: number; all: number }
  regions: string[]
  since?: string // of the newest change among those that are not up
}

/** The field in which the node gives the state of a pool, of a region, or of a pool's endpoints in a region. */
type StateField = 'poolState' | 'regionState' | 'state'

/** One sign for several states, such as those of a service's pools. */
function merged(list: State[]): State {
  const there = new Set(list)
  if (there.size > 1) there.delete('drained')
  if (there.size <= 1) return [...there][0] ?? 'unknown'
  return there.has('down') || there.has('degraded') ? 'degraded' : 'up'
}

const labelFields = { poolState: 'poolLabel', regionState: 'regionLabel', state: 'label' } as const

/** The gravest label of some groups, unless one of them needs none. */
function labelOf(groups: readonly PoolHealth[], field: StateField): Label | undefined {
  const labels = groups.flatMap((g) => g[labelFields[field]] ?? [])
  return labels.length === groups.length ? labels.sort((a, b) => urgency[a.tone] - urgency[b.tone])[0] : undefined
}

/** The sign of something that may have a label: a drained server that is down is drawn as down. */
export const toneOf = (s: { state: State; label?: Label }): State => s.label?.tone ?? s.state

/** How endpoints stand together, which are counted by pool and region. */
export function standing(groups: readonly PoolHealth[], field: StateField = 'state'): Standing {
  const count: Record<State, number> = { up: 0, degraded: 0, down: 0, drained: 0, unknown: 0 }
  let unchecked = 0
  for (const g of groups) {
    states.forEach((s) => { count[s] += g.counts[s] })
    unchecked += g.unchecked
  }
  const since = groups.map((g) => g.since ?? '').sort().at(-1)
  const regions = [...new Set(groups.map((g) => g.region).filter(Boolean))].sort()
  const drainedUp = groups.reduce((sum, g) => sum + (g.label?.drainedUp ?? 0), 0)
  const drainedDown = groups.reduce((sum, g) => sum + (g.label?.drainedDown ?? 0), 0)
  return { label: labelOf(groups, field), drainedUp, drainedUnknown: count.drained - drainedUp - drainedDown, state: merged(groups.map((g) => g[field] ?? g.state ?? 'unknown')), up: count.up + count.degraded, all: total(count), count, unchecked, regions, since: since || undefined }
}

/** The word for a standing where its state would mislead: nothing checks these endpoints. */
export function unmonitoredWord(s: Standing): string | undefined {
  return s.all > 0 && s.unchecked === s.all ? 'not monitored' : undefined
}

/** The words for a standing, where its state would mislead or hide something. */
export const standingWord = (s: Standing): string | undefined => unmonitoredWord(s) ?? labelWord(s)

/** The words of a label, unless they only repeat the state. */
export const labelWord = (s: { state: State; label?: Label }): string | undefined => (s.label?.text === s.state ? undefined : s.label?.text)

/** How many there are in all states. */
export function total(count: Record<State, number>): number {
  return states.reduce((sum, s) => sum + count[s], 0)
}

/** How endpoints stand by what a key makes of each group. */
export function groupBy(list: readonly PoolHealth[], key: (g: PoolHealth) => string, field?: StateField): Map<string, Standing> {
  return new Map([...Map.groupBy(list, key)].map(([k, v]) => [k, standing(v, field)]))
}

/** Why an endpoint is not simply up: its drain or whatever else decided, and the error of its probes. */
export function reason(e: EndpointHealth): string {
  const decided = e.drainedSince && e.drainReason ? `drained: ${e.drainReason}` : e.why
  return [decided, !(e.cause && decided?.includes(e.cause)) && e.cause].filter(Boolean).join('; ')
}

/**
 * When an endpoint entered the state that is shown, if the node tells. An unreliable one may have gone up and down many
 * times since. One that is down and drained has been so since the later of the two.
 */
export function sinceOf(e: EndpointHealth): string | undefined {
  const failedLater = e.measured === 'down' && Date.parse(e.since ?? '') > Date.parse(e.drainedSince ?? '')
  if (e.state === 'drained') return failedLater ? e.since : e.drainedSince
  if (e.effective !== e.measured || (e.state === 'unknown' && e.measured !== 'unknown')) return undefined // `since` dates the measured status
  const unreliable = e.checks.find((c) => c.verdict.failures?.state === 'unreliable')?.verdict.failures?.since
  return e.state === 'degraded' && unreliable ? new Date(unreliable / 1e6).toISOString() : e.degradedSince ?? e.since
}

/** How many work, whether drained or not. `all` leaves out the drained ones that are not measured. */
export const working = (s: Standing) => ({ up: s.up + s.drainedUp, all: s.all - s.drainedUnknown })

/** The share of those that work, to sort by. It is -1 if there are none to count. */
export function workingShare(s?: Standing): number {
  const { up, all } = s ? working(s) : { up: 0, all: 0 }
  return all > 0 ? up / all : -1
}

/** "2/3 up", or "1/3 degraded" if that is all that is wrong, because degraded endpoints count as up. */
export function ratioText(s: Standing): string {
  const { up, all } = working(s)
  const { degraded } = s.count
  if (all === 0 && s.all > 0) return 'not measured'
  return up === all && degraded > 0 ? `${degraded}/${all} degraded` : `${up.toLocaleString('en')}/${all.toLocaleString('en')} up`
}

/** What a database server is, beside being up or down: "primary", "replica, 0.2 s behind". */
export function roleText(e: EndpointHealth): string {
  if (e.checks.some((c) => c.verdict.standing?.assumed)) return 'writable, role assumed: grant REPLICA MONITOR on MariaDB, or REPLICATION CLIENT on MySQL'
  if (e.checks.some((c) => c.verdict.standing?.donor)) return 'donor (Galera)'
  if (e.checks.some((c) => c.verdict.standing?.multiPrimary)) return 'primary (Galera)'
  if (e.role === 'primary') return e.writers ? 'primary' : 'claims to be primary'
  const now = e.role === 'replica' ? `replica${e.lag ? `, ${(parseDuration(e.lag) / 1000).toFixed(1)} s behind` : e.lagging ? ', lagging' : ''}` : ''
  return e.writers ? [now, 'last primary'].filter(Boolean).join(', ') : now
}

/** The pools that a service or a steering tree may answer from. */
export function poolsOf(tree: unknown, templates: Map<string, unknown>, into = new Set<string>(), seen = new Set<string>()): Set<string> {
  if (!tree || typeof tree !== 'object') return into
  const t = tree as Record<string, unknown>
  if (typeof t.pool === 'string') into.add(t.pool)
  if (typeof t.template === 'string' && !seen.has(t.template)) {
    seen.add(t.template)
    poolsOf(templates.get(t.template), templates, into, seen)
  }
  for (const key of ['failover', 'weighted', 'nearest', 'latency', 'geo']) {
    if (Array.isArray(t[key])) for (const branch of t[key] as unknown[]) poolsOf(branch, templates, into, seen)
  }
  for (const key of ['to', 'default', 'lastResort', 'steer', 'inside']) poolsOf(t[key], templates, into, seen)
  return into
}

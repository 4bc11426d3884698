import type { Schemas } from '../../api/client'
import type { ServerHealth } from '../../api/serverHealth'
import { type Server, serverOf } from '../../api/servers'
import { type EndpointHealth, type Label, labelWord, reason, toneOf } from '../../api/standing'
import { some } from '../../shared/number'
import { type State, urgency } from '../../shared/Status'
import { endpointUrgency, endpointWord } from './matrix'

/** A server in the Health table. */
export interface Row {
  id: string // of its first endpoint
  server: Server
  state: State
  label?: Label
  word?: string
  urgency: number
  why: string
  controls: string[]
  jobs?: Schemas['ServerJobs']
  details: EndpointHealth[] // the most urgent first; of a large fleet, only some are loaded
}

/** The word for a server of which only some endpoints are down, drained or unknown, unless its state says enough. */
export function partlyWord(whole: State, parts: readonly { state: State }[]): string | undefined {
  const partly = (state: State) => parts.some((p) => p.state === state) && parts.some((p) => p.state !== state)
  const worse = (['down', 'drained', 'unknown'] as const).find(
    (state) => partly(state) && (state !== whole || state === 'unknown'),
  )

  // An unknown endpoint of a server that is up is one that nothing checks.
  if (!worse || (worse === 'unknown' && (whole === 'up' || whole === 'down'))) return undefined
  return `partly ${worse}`
}

export function rowOf(health: ServerHealth, loaded: Map<string, EndpointHealth>): Row {
  const { state, label, why = '', controls = [], jobs } = health
  const server = serverOf(health)
  const details = server.endpoints.flatMap((id) => loaded.get(id) ?? [])
  details.sort((a, b) => endpointUrgency(a) - endpointUrgency(b))

  const [worst] = details
  const alike = worst?.state === state ? worst : undefined

  return {
    id: server.endpoints[0]!,
    server,
    state,
    label,
    word: labelWord(health) ?? partlyWord(state, details) ?? (alike && endpointWord(alike)),
    urgency: alike ? endpointUrgency(alike) : urgency[toneOf(health)],
    why: (worst && reason(worst)) || why,
    controls: [...controls, ...details.flatMap((e) => e.controls ?? [])],
    jobs,
    details,
  }
}

/** Sorts servers as `/health` sorts their first endpoints, so that a page of one matches a page of the other. */
export function inPoolOrder(list: readonly ServerHealth[], pools: readonly Schemas['Pool'][]): ServerHealth[] {
  const byFirst = new Map(list.map((server) => [server.endpoints[0], server]))
  return pools.flatMap((pool) => pool.endpoints.flatMap((e) => byFirst.get(`endpoint/${pool.name}/${e.name}`) ?? []))
}

/** The services that a row's reason is about, as "www.example.com: ", unless it is about all of them. */
export function scopeOf({ details }: Row, servicesOf: (endpoints: string[]) => string[]): string {
  const affected = details.filter((e) => e.state === details[0]?.state)
  if (affected.length === details.length) return ''

  return `${some(servicesOf(affected.map((e) => e.endpoint))) || `pool ${affected[0]!.pool}`}: `
}

/** Whether a server is in one of some states, for any of its services. One that is drained can be down too. */
export const isIn = (row: Row, states: readonly string[]): boolean =>
  [row, ...row.details].some((part) => states.includes(part.state) || states.includes(toneOf(part))) ||
  (states.includes('down') && !!row.label?.drainedDown)

/** The usual spelling of a whole IP address, or undefined for other text. */
function wholeAddress(word: string): string | undefined {
  if (/^(\d+\.){3}\d+$/.test(word)) return word

  const url = `http://[${word}]`
  return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : undefined
}

/** The rows that have every word of a search. A whole IP address must match exactly. */
export function searchRows(rows: Row[], search: string, servicesOf: (endpoints: string[]) => string[]): Row[] {
  const addresses = (row: Row) => [...row.server.addresses, ...row.details.flatMap((e) => e.addresses ?? [])]
  const jobs = (row: Row) => [row.jobs?.names, row.jobs?.state]
  const text = (row: Row) =>
    [
      row.server.name,
      row.server.endpoints,
      row.server.region,
      row.state,
      row.word,
      row.why,
      addresses(row),
      jobs(row),
    ].join(' ')

  for (const word of search.toLowerCase().split(/\s+/).filter(Boolean)) {
    const address = wholeAddress(word)
    const known = new Map<string[], boolean>() // the servers of one pool share their list of services
    const inServices = (names: string[]) => {
      const found = known.get(names) ?? names.some((name) => name.includes(word))
      known.set(names, found)
      return found
    }

    rows = rows.filter((row) =>
      address
        ? addresses(row).includes(address)
        : text(row).toLowerCase().includes(word) || row.server.endpoints.some((id) => inServices(servicesOf([id]))),
    )
  }
  return rows
}

/** The IDs of the endpoints that a monitor checks. */
export function checkedBy(monitor: string, pools: readonly Schemas['Pool'][]): Set<string> {
  const monitorsOf = (o: Schemas['Pool'] | Schemas['Endpoint']): unknown[] | undefined =>
    o.monitor ? [o.monitor] : o.monitors && Object.values(o.monitors).flat()

  return new Set(
    pools.flatMap((pool) =>
      pool.endpoints
        .filter((e) => (monitorsOf(e) ?? monitorsOf(pool))?.includes(monitor))
        .map((e) => `endpoint/${pool.name}/${e.name}`),
    ),
  )
}

/**
 * The rows after the server that has the endpoint `after`, and the `after` of the next page. Failures come first, so
 * that the first page has them.
 */
export function pageOf(rows: Row[], size: number, after?: string): { rows: Row[]; next?: string } {
  const failing = (row: Row) => Math.min(urgency[toneOf(row)], urgency.unknown)
  const sorted = rows.toSorted((a, b) => failing(a) - failing(b))
  const start = after ? sorted.findIndex((row) => row.server.endpoints.includes(after)) + 1 : 0

  return {
    rows: sorted.slice(start, start + size),
    next: start + size < sorted.length ? sorted[start + size - 1]!.id : undefined,
  }
}

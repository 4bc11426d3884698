import type { Schemas } from '../../api/client'
import { type EndpointHealth, labelWord, toneOf } from '../../api/standing'
import { type State, urgency } from '../../shared/Status'
import { age, parseDuration } from '../../shared/Time'

type Voice = Schemas['HealthVoice']

/** What one vantage says of one endpoint: the worst of its checks. */
export interface Cell { state: State; ms?: number; text: string }

const longestHint = 400 // characters

const rank: Record<State, number> = { down: 4, degraded: 3, unknown: 2, drained: 1, up: 0 }

export function voiceState(v: Voice): State {
  if (!v.fresh || v.abstaining) return 'unknown'
  if (v.status === 'up') return (v.against ?? 0) > 0 ? 'degraded' : 'up'
  return v.status
}

/** Milliseconds for people: 0.4 ms, 12 ms, 1.2 s. */
export function msText(ms: number): string {
  if (ms >= 1000) return `${(ms / 1000).toFixed(1)} s`
  return ms < 10 ? `${ms.toFixed(1)} ms` : `${Math.round(ms)} ms`
}

export function voiceText(v: Voice): string {
  const parts = [v.status === 'up' ? 'up' : v.status]
  if (v.abstaining) parts.push('not voting, because this node’s own network seems to be down')
  else if (!v.fresh) parts.push('too old to count')
  if (v.against) parts.push(v.against === 1 ? 'the last probe disagrees' : `the last ${v.against} probes disagree`)
  if (v.latency) parts.push(msText(parseDuration(v.latency)))
  const why = v.error ?? v.cause
  if (v.role) parts.push(v.role)
  if (why) parts.push(why)
  return `${parts.join(', ')}; ${age(v.age)} old`
}

/** The vantages of a list of endpoints, signals last. */
export function vantages(list: readonly EndpointHealth[]): string[] {
  const names = new Set(list.flatMap((e) => e.checks.flatMap((c) => c.reports.map((r) => r.vantage))))
  return [...names].sort((a, b) => Number(a.startsWith('signal/')) - Number(b.startsWith('signal/')) || a.localeCompare(b, undefined, { numeric: true }))
}

/** A row of the matrix, by vantage, from the checks of one monitor or of all. */
export function cells(endpoints: readonly EndpointHealth[], monitor?: string): Map<string, Cell> {
  const row = new Map<string, Cell>()
  for (const check of endpoints.flatMap((e) => e.checks).filter((c) => !monitor || c.monitor === monitor)) {
    for (const v of check.reports) {
      const state = voiceState(v)
      const text = `${check.monitor}: ${voiceText(v)}`
      const ms = v.latency ? parseDuration(v.latency) : undefined
      const had = row.get(v.vantage)
      if (!had) row.set(v.vantage, { state, ms, text })
      else row.set(v.vantage, { state: rank[state] > rank[had.state] ? state : had.state, ms: ms === undefined ? had.ms : Math.max(ms, had.ms ?? 0), text: had.text.length < longestHint ? `${had.text}\n${text}` : had.text })
    }
  }
  return row
}

const unmonitored = (e: EndpointHealth) => e.state === 'unknown' && e.checks.length === 0

/** The word for an endpoint whose state alone would say too little: it has a label, nothing checks it, or it fails too many of its probes. */
export const endpointWord = (e: EndpointHealth) => labelWord(e) ?? (unmonitored(e) ? 'not monitored' : e.unreliable && (e.state === 'degraded' || e.state === 'down') ? 'unreliable' : undefined)

/** Orders endpoints with failures first. Having no monitor is not a failure. */
export const endpointUrgency = (e: EndpointHealth) => (unmonitored(e) ? urgency.drained + 0.5 : urgency[toneOf(e)])

/** The soonest end of the certificates that were seen, and by whom. */
export function expiry(check: Schemas['CheckHealth']): { at: string; issued?: string; vantage: string } | undefined {
  let first: ReturnType<typeof expiry>
  for (const v of check.samples ?? []) {
    const sample = v.samples.find((s) => s.tlsExpiry)
    const at = sample?.tlsExpiry
    if (at && (!first || at < first.at)) first = { at, issued: sample.tlsIssued, vantage: v.vantage }
  }
  return first
}

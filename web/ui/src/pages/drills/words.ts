import type { Schemas } from '../../api/client'
import type { State } from '../../shared/Status'
import { parseDuration, span } from '../../shared/Time'

export type Drill = Schemas['Drill']
export type Plan = Schemas['DrillPlan']
export type Report = Schemas['Report']
export type StepRun = Schemas['DrillStepRun']

/** Phases in words, with the state that stands for them. */
export const phases: Record<string, { word: string; state: State }> = {
  'waiting-approval': { word: 'awaiting approval', state: 'degraded' },
  preflight: { word: 'preflight', state: 'drained' },
  lowering: { word: 'lowering TTLs', state: 'drained' },
  draining: { word: 'draining', state: 'drained' },
  simulating: { word: 'simulated outage', state: 'drained' }, // see shownPhase
  window: { word: 'cache expiry', state: 'drained' },
  holding: { word: 'holding', state: 'drained' },
  running: { word: 'running', state: 'drained' },
  paused: { word: 'paused', state: 'down' },
  restoring: { word: 'restoring', state: 'drained' },
  recovering: { word: 'recovering', state: 'drained' },
  done: { word: 'done', state: 'up' },
  aborted: { word: 'aborted', state: 'degraded' },
  failed: { word: 'failed', state: 'down' },
  skipped: { word: 'skipped', state: 'unknown' },
  expired: { word: 'expired', state: 'down' },
  recovered: { word: 'recovered', state: 'up' },
  promoted: { word: 'promoted', state: 'up' },
  ended: { word: 'not recovered', state: 'down' },
}

export const phaseOf = (phase: string) => phases[phase] ?? { word: phase, state: 'unknown' as State }

/** The kinds of steps that take something out of service. */
export const takesOut = ['drain', 'outage', 'force-down', 'ignore-vantage', 'silence-node']

/** Reports whether the first of some steps that takes anything out of service only simulates its outage. */
export const simulatesOutage = (steps: readonly StepRun[]) => (steps.find((s) => takesOut.includes(s.kind))?.kind ?? 'drain') !== 'drain'

/** The phase to show: the API has a simulated outage in the phase of a drain. `text` is an entry of the timeline; without one, the running step decides. */
export function shownPhase(phase: string, steps: readonly StepRun[], text?: string): string {
  if (phase !== 'draining') return phase
  const step = steps.find((s) => (text ? s.name === text.split(/:? /)[0] : s.state === 'running' && s.phase === phase))
  return simulatesOutage(step ? [step] : steps) ? 'simulating' : phase
}

/** Like `shownPhase`, for a run in a list, which comes without its steps. */
export function listedPhase({ phase, plan }: Drill): string {
  const simulates = plan.simulate || (plan.steps && !assumptions(plan)[0]?.startsWith('drain:'))
  return phase === 'draining' && simulates ? 'simulating' : phase
}

/** How a run ended. Practice proves nothing about recovery, so it is neutral. */
export function resultOf(result: string, met?: boolean, practice?: boolean, unmeasured?: boolean): { word: string; state: State } {
  const phase = phaseOf(result)
  if (phase.state !== 'up') return phase
  if (practice) return { ...phase, state: 'unknown' }
  if (unmeasured) return { word: 'not measured', state: 'unknown' }
  return met === false ? { word: 'target missed', state: 'degraded' } : phase
}

/** A recovery time or target in tenths of a second, or in milliseconds if a narrow miss would look like a tie. */
export function recoveryText(duration: string, target?: string): string {
  const precise = parseDuration(duration), rounded = Math.round(precise / 100) * 100
  const ms = target && precise > rounded && rounded === parseDuration(target) ? Math.ceil(precise) : rounded
  const minutes = Math.floor(ms / 60_000), seconds = (ms % 60_000) / 1000
  if (minutes === 0) return `${seconds} s`
  return seconds === 0 ? `${minutes} min` : `${minutes} min ${seconds} s`
}

const kinds: Record<StepRun['kind'], string> = {
  approval: 'approval', preflight: 'preflight', 'lower-ttl': 'lower TTLs', drain: 'drain', outage: 'simulate outage', 'force-down': 'simulate outage', 'ignore-vantage': 'ignore node',
  'silence-node': 'silence node', window: 'cache expiry', restore: 'restore', webhook: 'webhook', 'wait-for': 'wait for', wait: 'wait',
  'until-below': 'wait for traffic below',
}
export const kindWord = (k: string) => kinds[k as StepRun['kind']] ?? k

/** A step's targets, duration or condition. */
export function stepText(s: StepRun): string | undefined {
  if (s.kind === 'wait-for') return s.text?.replace(/^up:(.*)/, '$1 to be up').replace(/^signal:/, 'the signal ')
  if (s.kind === 'approval') return `${s.approvals ?? 1} required`
  return s.kind === 'wait' && s.text && parseDuration(s.text) > 0 ? span(parseDuration(s.text)) : s.text
}

const stepOfPhase: Record<string, string> = { 'waiting-approval': 'approval', lowering: 'lower-ttl', draining: 'drain', simulating: 'outage', restoring: 'restore', recovering: 'recover' }

/** A timeline entry without its step's name, if that only repeats the phase shown beside it. */
export function noteText({ phase, text }: { phase: string; text: string }): string {
  const name = [phase, stepOfPhase[phase]].find((n) => n && (text === n || text.startsWith(`${n}: `)))
  if (!name) return text
  return text.slice(name.length + 2) || (phaseOf(phase).state === 'drained' ? 'started' : '')
}

/** What a plan does, on one line. */
export function planText(p: Plan): string {
  const some = (l: readonly string[]) => (l.length > 3 ? `${l.slice(0, 3).join(', ')} and ${l.length - 3} more` : l.join(', '))
  if (p.evacuate?.length) return `Evacuate ${some(p.evacuate)}`
  if (p.simulate?.outage?.length) return `Simulate an outage of ${some(p.simulate.outage)}`
  if (p.simulate?.down?.length) return `Simulate an outage of ${some(p.simulate.down)} that is noticed at once`
  if (p.simulate?.vantage) return `Ignore probes from ${p.simulate.vantage}`
  if (p.simulate?.nameserver) return `Silence DNS on ${p.simulate.nameserver}`
  return `${p.steps?.length ?? 0}-step plan`
}

/** What a plan would have clients see, as /answers and /explain assume it. */
export function assumptions(p: Plan): string[] {
  const steps = (p.steps ?? []).flatMap((s) => [s, ...(s.parallel ?? [])])
  return [...new Set([
    ...(p.evacuate ?? []).map((t) => `drain:${t}`), ...(p.simulate?.outage ?? []).map((t) => `down:${t}`), ...(p.simulate?.down ?? []).map((t) => `force-down:${t}`),
    ...steps.flatMap((s) => [...(s.drain ?? []).map((t) => `drain:${t}`), ...(s.outage ?? []).map((t) => `down:${t}`), ...(s.forceDown ?? []).map((t) => `force-down:${t}`)]),
  ])]
}

const days = ['Sundays', 'Mondays', 'Tuesdays', 'Wednesdays', 'Thursdays', 'Fridays', 'Saturdays', 'Sundays']

/** A cron line for people where it is a simple one, and as it is otherwise. */
export function scheduleText(cron: string): string {
  const [min, hour, dom, month, dow, ...rest] = cron.trim().split(/\s+/)
  const at = /^\d+$/.test(min ?? '') && /^\d+$/.test(hour ?? '') ? `${hour!.padStart(2, '0')}:${min!.padStart(2, '0')} UTC` : undefined
  if (!at || rest.length > 0 || month !== '*') return `cron ${cron} UTC`
  if (dom === '*' && dow === '*') return `every day at ${at}`
  if (dom === '*' && /^[0-7](,[0-7])*$/.test(dow ?? '')) return `${dow!.split(',').map((d) => days[Number(d)]).join(', ')} at ${at}`
  if (dow === '*' && /^\d+$/.test(dom ?? '')) return `day ${dom} of each month at ${at}`
  return `cron ${cron} UTC`
}

/** Where a run is: the steps that are done now, and how far the one that ends last is. */
export function progress(steps: readonly StepRun[], now: number): { running: StepRun[]; until?: number; from?: number; share?: number } {
  const running = steps.filter((s) => s.state === 'running')
  const last = running.filter((s) => s.until && s.startedAt).sort((a, b) => b.until!.localeCompare(a.until!))[0]
  if (!last) return { running }
  const from = new Date(last.startedAt!).getTime(), until = new Date(last.until!).getTime()
  return { running, from, until, share: until > from ? Math.min(Math.max((now - from) / (until - from), 0), 1) : 1 }
}

/** Time left for people: 1:05, or from an hour on "2 h 3 min", which is no time of day; under zero it is 0:00. */
export function clock(ms: number): string {
  const s = Math.max(0, Math.ceil(ms / 1000))
  const two = (n: number) => String(n).padStart(2, '0')
  return s >= 3600 ? `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min` : `${Math.floor(s / 60)}:${two(s % 60)}`
}

/** The groups of steps in the order of their phases: each phase once in a row, and how it stands. */
export function track(steps: readonly StepRun[]): { phase: string; state: 'waiting' | 'running' | 'done' | 'failed' | 'skipped' | 'would' }[] {
  const out: { phase: string; steps: StepRun[] }[] = []
  for (const s of steps) {
    const last = out.at(-1)
    const phase = shownPhase(s.phase, [s])
    if (last?.phase === phase) last.steps.push(s)
    else out.push({ phase, steps: [s] })
  }
  const has = (l: StepRun[], state: StepRun['state']) => l.some((s) => s.state === state)
  return out.map(({ phase, steps: l }) => ({
    phase,
    state: has(l, 'failed') ? 'failed' : has(l, 'running') ? 'running' : l.every((s) => s.state === 'done') ? 'done' : has(l, 'would') ? 'would' : l.every((s) => s.state === 'skipped') ? 'skipped' : has(l, 'done') ? 'done' : 'waiting',
  }))
}

/** Recovery times of one plan's reports, the oldest first. Practice and what did not come to a close has none. */
export function trend(reports: readonly Report[], plan: string): Report[] {
  return reports.filter((r) => r.plan === plan && r.achieved !== undefined).sort((a, b) => began(a) - began(b))
}

export function began(r: Report): number {
  return new Date(r.at.decided ?? r.at.ended ?? 0).getTime()
}

/** How what was achieved compares with another time: "4 s faster". */
export function compared(now: string | undefined, before: string | undefined): string | undefined {
  if (!now || !before) return undefined
  const d = parseDuration(now) - parseDuration(before)
  return Math.abs(d) < 500 ? 'same as the previous run' : `${span(Math.abs(d))} ${d < 0 ? 'faster' : 'slower'} than the previous run`
}

/** How clients leave and come back, where it is not at once. */
export function rampText(p: Pick<Plan, 'ramp' | 'returnOver'>): string | undefined {
  const r = p.ramp
  const time = (d?: string | number) => (d ? span(parseDuration(d)) : '0 s')
  const out = r && (r.steps ? `traffic drops to ${r.steps.join(', ')} %, one step every ${time(r.every)}` : `traffic drains in ten steps over ${time(r.over)}`)
  const parts = [out, p.returnOver && `traffic returns over ${time(p.returnOver)}`].filter(Boolean)
  return parts.length > 0 ? parts.join('; ') : undefined
}

/** A length of time of a report: milliseconds count here. */
export const exact = (ms: number) => (ms < 10_000 ? `${(ms / 1000).toFixed(ms < 1000 ? 3 : 1)} s` : span(ms))

/** How long after (or before) a moment another was: +3.2 s. */
export function after(from: number, t: string): string {
  const ms = new Date(t).getTime() - from
  return `${ms < 0 ? '−' : '+'}${exact(Math.abs(ms))}`
}

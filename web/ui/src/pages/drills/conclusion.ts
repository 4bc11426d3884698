/**
 * What a report says before its evidence. policy/drill/conclusion.go draws the same conclusion for the exports and the
 * CLI, and the tests of both read the same cases.
 */
import type { Schemas } from '../../api/client'
import type { State } from '../../shared/Status'
import { isUnchecked } from './findings'
import { type Report, recoveryText } from './words'

export interface Finding {
  state: State
  text: string
}

export interface Conclusion {
  result: Finding
  /** At the targets after cached answers had expired. Absent if no clients were to move. */
  traffic?: Finding
  warnings: string[]
  unchecked: string[]
}

type Row = Schemas['TrafficRow']

const limitingChecks = ['shared-address', 'stopped-node', 'destinations', 'failure-rate']

const counted = (n: number, noun: string) => `${n} ${noun}${n === 1 ? '' : 's'}`
const rateText = (v: number) => String(v >= 100 ? Math.round(v) : Number(v.toPrecision(3)))
const seconds = (time: string) => Date.parse(time) / 1000
const isBusy = (row: Row) => (row.rate ?? 0) > 0

/** Reports whether some clients had nowhere to go during an automatic failover. */
export const hadOutage = (r: Report) => r.code === 'outage' || !!r.timeline?.some((n) => n.phase === 'outage')

/** Reports whether servers were to leave the answers. A drill that only ignores or silences a node has none. */
export const movedClients = (r: Report) =>
  !!r.at.decided && !r.practice && (!r.drill || r.targets.some((t) => !/^(vantage|nameserver)\//.test(t)))

/** Reports whether a real failover found its targets out of the answers, so that its times are only those of its steps. */
export const leftBefore = (r: Report) => !!r.real && !r.nodes?.length

export function conclude(r: Report): Conclusion {
  return {
    result: r.drill ? runResult(r) : failoverResult(r),
    traffic: lateTraffic(r),
    warnings: warningsOf(r),
    unchecked: (r.checks ?? []).filter(isUnchecked).map((c) => c.text),
  }
}

function runResult(r: Report): Finding {
  const moved = `new connections moved in ${recoveryText(r.achieved ?? '0s', r.rto)}`
  const compared = `${moved}, and the target was ${recoveryText(r.rto ?? '0s')}.`
  const broken = r.checks?.find((c) => c.result === 'fail')

  if (r.result !== 'done') {
    const missed = r.met === false ? ` It had missed its recovery target: ${compared}` : ''
    const state = r.result === 'aborted' && !broken ? 'degraded' : 'down'
    return { state, text: `Did not complete: ${r.problem ?? r.result}.${missed}` }
  }

  if (r.practice) return { state: 'unknown', text: 'Done, as a practice: no traffic was moved.' }
  if (r.met === false) return { state: 'degraded', text: `Recovery target missed: ${compared}` }
  if (broken) return { state: 'down', text: `Done, but a check failed: ${broken.text}.` }
  if (!r.achieved)
    return { state: 'unknown', text: `Done. The recovery time was not measured, because ${whyUnmeasured(r)}.` }

  // Nothing stops a real failover whose clients have nowhere to go.
  return { state: r.real ? 'unknown' : 'up', text: r.met ? `Recovery target met: ${compared}` : `Done: ${moved}.` }
}

function whyUnmeasured(r: Report): string {
  if (r.missing?.length) return `${r.missing.join(', ')} did not confirm that the answers had changed`
  if (!movedClients(r)) return 'it took no servers out of the answers'
  if (leftBefore(r)) return 'the clients had left before it began'
  return 'no cached answers were seen to expire while its targets were out'
}

function failoverResult(r: Report): Finding {
  const lead = r.result === 'promoted' ? 'New primary' : 'Automatic failover'
  const { total, atLeast, recovered, split } = r.outage ?? {}

  if (hadOutage(r)) return { state: 'down', text: 'Outage: some clients had nowhere to go.' }
  if (r.code === 'minority-view') return { state: 'unknown', text: 'Only a minority of the nodes saw a failure.' }
  if (split) return { state: 'degraded', text: `${lead}: only some nodes changed their answers in time.` }
  if (!total) return { state: 'unknown', text: `${lead}: the time that clients took to move was not measured.` }

  const took = `${atLeast ? 'at least ' : ''}${recoveryText(total)}`
  const measured = atLeast ? 'unknown' : 'up'
  return {
    state: r.problem ? 'degraded' : measured,
    text: recovered
      ? `${lead}: the servers recovered after ${took}, before cached answers had expired.`
      : `${lead}: new connections moved in ${took}.`,
  }
}

function warningsOf(r: Report): string[] {
  const warned = (r.checks ?? []).filter((c) => c.result !== 'ok')
  const failed = r.result === 'done' ? (r.steps ?? []).filter((s) => s.state === 'failed') : []
  const list = [
    ...warned.filter((c) => c.name === 'bypass').map((c) => c.text),
    ...warned
      .filter((c) => limitingChecks.includes(c.name))
      .map((c) =>
        c.name === 'shared-address' ? `the recovery time does not cover everybody, because ${c.text}` : c.text,
      ),
    ...failed.map((s) => `step ${s.name} failed: ${s.problem ?? ''}`),
  ]

  if (!r.drill && r.problem && (r.code !== 'outage' || r.result === 'ended' || !r.summary)) list.push(r.problem)
  if (r.missing?.length) list.push(`${r.missing.join(', ')} may have gone on serving the old answers`)
  return list.map((text) => `Warning: ${text}.`)
}

/** Says that no client came late only if logs covered that time, and no other figure disagrees. */
function lateTraffic(r: Report): Finding | undefined {
  const wentOn = (figure: string): Finding => ({
    state: 'degraded',
    text: `Traffic went on after cached answers expired, as happens over open connections: ${figure}.`,
  })
  const unmeasured = (why: string): Finding => ({
    state: 'unknown',
    text: `Traffic after cached answers expired was not measured${why}.`,
  })

  const { residual } = r
  if (residual?.clients)
    return wentOn(`${counted(residual.count, 'request')} from ${counted(residual.clients, 'client network')}`)
  if (!movedClients(r)) return undefined
  if (!r.at.closed) return unmeasured('')

  const figure = lateFigure(r, Math.ceil(seconds(r.at.closed)))
  if (figure) return wentOn(figure)
  if (!residual) return unmeasured(': no access log covers that time')

  const gap = r.drill && !r.real ? logGap(r) : 'a server that is down may log none'
  if (gap) return unmeasured(` in full: the access logs show no request, but ${gap}`)
  return { state: 'up', text: 'The access logs show no request after cached answers expired.' }
}

/** When a report's traffic was last measured, in Unix seconds. */
function measuredUntil({ at, steps = [] }: Report): number {
  if (!at.restored) return Math.floor(seconds(at.ended ?? ''))

  const returns = steps.flatMap((s) => (s.kind === 'restore' && s.startedAt ? [seconds(s.startedAt)] : []))
  return Math.floor(Math.min(seconds(at.restored), ...returns.filter((t) => t > seconds(at.decided ?? ''))))
}

/** Describes traffic that was measured wholly after a Unix time. */
function lateFigure(r: Report, from: number): string | undefined {
  const until = measuredUntil(r)
  const load = r.verdict?.rows.find(
    (row) => row.kind === 'load' && isBusy(row) && row.age !== undefined && until - row.age > from,
  )
  if (load) return `the load of ${load.target} was still ${rateText(load.rate ?? 0)}`
  if (!r.tail) return undefined

  const start = seconds(r.tail.startAt)
  const most = Math.max(0, ...r.tail.points.filter((p) => p.to > p.from && start + p.from >= from).map((p) => p.share))
  return most > 0 ? `up to ${rateText(100 * most)}% of the earlier traffic` : undefined
}

/** Says why the other figures do not confirm logs that show no late request. */
function logGap({ tail, verdict }: Report): string | undefined {
  const rows = verdict?.rows ?? []
  const logs = rows.filter((row) => row.kind === 'requests')
  const logged = new Set(logs.map((row) => row.endpoint))
  const lacking = rows.find((row) => !logged.has(row.endpoint) || (row.kind === 'requests' && row.rate === undefined))
  if (lacking) return `they do not cover ${lacking.endpoint.replace(/^endpoint\//, 'server ')}`

  // A rate is an average, which may reach back to before the answers expired.
  const last = tail?.source === 'requests' && tail.points.length > 1 ? tail.points.at(-1) : undefined
  const busy = last ? last.share > 0 : logs.some(isBusy)
  return busy ? 'the measurement ended before the average rate had fallen to zero' : undefined
}

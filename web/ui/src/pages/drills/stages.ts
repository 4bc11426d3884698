import { parseDuration } from '../../shared/Time'
import { type Report, simulatesOutage, recoveryText } from './words'

/** Reports whether some clients had nowhere to go during an automatic failover. */
export const hadOutage = (r: Report) => r.code === 'outage' || !!r.timeline?.some((n) => n.phase === 'outage')

/** Reports whether servers were to leave the answers. A drill that only ignores or silences a node has none. */
const movedClients = (r: Report) =>
  !!r.at.decided && !r.practice && (!r.drill || r.targets.some((t) => !/^(vantage|nameserver)\//.test(t)))

/** Reports whether a real failover found its targets out of the answers, so that its times are only those of its steps. */
const leftBefore = (r: Report) => !!r.real && !r.nodes?.length

/** A row of the picture that leads a report. Its bar runs from the previous event to its own. */
export interface Stage {
  name: string
  kind: 'start' | 'failing' | 'cached' | 'out' | 'target'
  time: string
  /** Milliseconds since the start. Absent if that was not measured. */
  at?: number
  /** In percent. `cut` is set if the bar ends beyond the scale. */
  bar?: { left: number; width: number; cut: boolean }
}

function originName(r: Report): string {
  if (!r.drill) return r.at.first ? 'First failed probe' : 'Noticed'
  return r.at.first || simulatesOutage(r.steps ?? []) ? 'Simulated outage began' : 'Drain began'
}

function eventsOf(r: Report): Stage[] {
  const origin = Date.parse(r.at.first ?? r.at.decided ?? '')
  const event = (name: string, kind: Stage['kind'], time?: string): Stage => {
    if (!time) return { name, kind, time: 'not measured' }

    const at = Math.max(Date.parse(time) - origin, 0)
    return { name, kind, at, time: at > 0 && at < 100 ? `${at} ms` : recoveryText(`${at}ms`, r.rto) }
  }

  // The recovery time is more exact than the difference of two times in milliseconds.
  const expired = event('Cached answers expired', 'cached', r.at.closed)
  if (r.drill && r.achieved) {
    expired.name += ' (recovery)'
    expired.time = recoveryText(r.achieved, r.rto)
  }

  const list: Stage[] = [{ name: originName(r), kind: 'start', time: '0 s', at: 0 }]
  if (r.at.first) list.push(event('Noticed', 'failing', r.at.decided))
  if (!hadOutage(r) || r.outage?.publication) list.push(event('Answers changed', 'failing', r.at.published))
  if (!hadOutage(r) || r.outage?.total) list.push(expired)
  if (r.at.restored) list.push(event(r.drill ? 'Restored' : 'Servers recovered', 'out', r.at.restored))
  return list
}

/** Lays out the stages of a report as policy/writes/drill/render_course.go does. There are none if no clients were moved. */
export function stagesOf(r: Report): { stages: Stage[]; target?: number } {
  if (!movedClients(r) || leftBefore(r)) return { stages: [] }

  const stages = eventsOf(r)
  const rto = r.rto ? parseDuration(r.rto) : 0
  const recovery = Math.max(rto, ...stages.map((s) => (s.kind === 'out' ? 0 : (s.at ?? 0))))
  const last = stages.at(-1)?.at ?? 0

  // A long hold must not shrink the recovery to nothing.
  const scale = recovery === 0 || last <= 3 * recovery ? Math.max(recovery, last, 1) : 1.5 * recovery

  let previous = 0
  for (const stage of stages) {
    if (stage.at === undefined) continue

    const end = (100 * stage.at) / scale
    const left = Math.min(previous, end)
    stage.bar = { left, width: Math.min(end, 100) - left, cut: end > 100 }
    previous = Math.max(previous, end)
  }
  if (!r.rto) return { stages }

  const target = (100 * rto) / scale
  const later = stages.findIndex((s) => (s.at ?? 0) > rto)
  stages.splice(later < 0 ? stages.length : later, 0, {
    name: 'Recovery target',
    kind: 'target',
    time: recoveryText(r.rto),
    bar: { left: 0, width: target, cut: false },
  })
  return { stages, target }
}

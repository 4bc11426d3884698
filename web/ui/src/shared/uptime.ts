import type { Schemas } from '../api/client'
import { parseDuration } from './Time'

type Change = Pick<Schemas['VerdictEdge'], 'at' | 'was' | 'status'>
type Period = Pick<Schemas['EndpointHistory'], 'from' | 'to' | 'step'>

interface Check {
  timeline: readonly Schemas['TimelinePoint'][]
  changes: readonly Change[] // newest first
}

/** A length of time, and the share of it in which a check was down. */
interface Part {
  length: number
  down: number
}

/** Returns the parts of a period in which a check's status is known. */
function knownParts({ timeline, changes }: Check, period: Period): Part[] {
  const step = parseDuration(period.step)
  const dated = changes.map((c) => ({ ...c, time: Date.parse(c.at) })).reverse()

  return timeline.flatMap((point) => {
    const begin = Math.max(Date.parse(point.at), Date.parse(period.from))
    const end = Math.min(Date.parse(point.at) + step, Date.parse(period.to))
    if (end <= begin) return []

    const inside = dated.filter((c) => c.time >= begin && c.time < end)
    const first = inside.at(0)
    if (!first) return point.status === 'unknown' && point.down === 0 ? [] : [{ length: end - begin, down: point.down }]

    return [{ time: begin, status: first.was }, ...inside].flatMap(({ time, status }, i) =>
      status === 'unknown' ? [] : [{ length: (inside.at(i)?.time ?? end) - time, down: Number(status === 'down') }],
    )
  })
}

/**
 * Returns the share of the known time in which some checks were not down. A step with changes is cut at their times, so
 * the result does not depend on the length of the steps.
 */
export function uptime(checks: readonly Check[], period: Period): number | undefined {
  const parts = checks.flatMap((check) => knownParts(check, period))
  const known = parts.reduce((sum, p) => sum + p.length, 0)
  const down = parts.reduce((sum, p) => sum + p.length * p.down, 0)

  return known > 0 ? 1 - down / known : undefined
}

/** Formats an uptime, such as "99.95 %". */
export const uptimeText = (share: number) => (share === 1 ? '100 %' : `${(100 * share).toFixed(2)} %`)

import type { Schemas } from '../../api/client'
import { serviceStates } from '../incidents/states'

export type Period = Schemas['AvailabilityPeriod']

const dayMs = 86_400_000
const keptDays = 90

/** Returns the seconds of a period for which the service's state is known. */
export const known = (p: Period) => p.up + p.fallback + p.degraded + p.down

/** Formats seconds without dropping any below an hour, nor any minutes below a day. */
export function timeText(seconds: number) {
  if (seconds > 0 && seconds < 1) return 'under 1 s'

  const s = Math.round(seconds)
  const parts = [
    { n: Math.floor(s / 86_400), unit: 'd' },
    { n: Math.floor(s / 3600) % 24, unit: 'h' },
    { n: Math.floor(s / 60) % 60, unit: 'min' },
    { n: s % 60, unit: 's' },
  ]
  const first = parts.findIndex((p) => p.n > 0)
  if (first < 0) return '0 s'

  return parts
    .slice(first, first + 2)
    .flatMap(({ n, unit }) => (n > 0 ? `${n} ${unit}` : []))
    .join(' ')
}

/** Says how long some clients were sent to failed pools, or to single failed servers. */
export function costText({ failovers }: Period, of: 'pools' | 'servers') {
  if (!failovers) return 'not measured'

  const seconds = failovers[of]
  return (failovers.atLeast && seconds >= 1 ? 'at least ' : '') + timeText(seconds)
}

/** Returns the parts of a day's column. The known time fills it, however short that was. */
export function column(day: Period) {
  const whole = known(day)
  return serviceStates
    .filter((s) => day[s.key] > 0)
    .map((s) => ({ ...s, share: s.key === 'unknown' ? Number(whole === 0) : day[s.key] / whole }))
}

/** Returns the calendar months in UTC of which some history is kept, newest first, such as 2026-01. */
export function keptMonths(now: number) {
  const days = Array.from({ length: keptDays }, (_, i) => new Date(now - i * dayMs))
  return [...new Set(days.map((day) => day.toISOString().slice(0, 7)))]
}

/** Returns "January 2026" for 2026-01, and any other text as it is. */
export function monthName(month: string) {
  if (!/^\d{4}-(0[1-9]|1[0-2])$/.test(month)) return month
  return new Date(month).toLocaleDateString('en', { month: 'long', year: 'numeric', timeZone: 'UTC' })
}

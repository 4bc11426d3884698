import type { Schemas } from '../api/client'

/** The share of failed probes above which a step is degraded. It is a monitor's default limit. */
const lossLimit = 0.2

/** A step of a check's history. If it is degraded, `loss` is the median of the vantages' shares of failed probes. */
export interface Step extends Omit<Schemas['TimelinePoint'], 'status'> {
  status: Schemas['TimelinePoint']['status'] | 'degraded'
  loss?: number
}

/** Returns a check's verdicts over time. A step that was up is degraded if most vantages saw many probes fail in it. */
export function stepsOf(check: Pick<Schemas['CheckHistory'], 'timeline' | 'vantages'>): Step[] {
  const losses = new Map<string, number[]>()
  for (const { at, loss } of check.vantages.flatMap((v) => v.points)) {
    losses.set(at, [...(losses.get(at) ?? []), loss])
  }

  return check.timeline.map((step) => {
    const sorted = (losses.get(step.at) ?? []).sort((a, b) => a - b)
    const loss = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0
    return step.status === 'up' && loss > lossLimit ? { ...step, status: 'degraded', loss } : step
  })
}

/** Describes a degraded step, given the share of its probes that failed. */
export const lossText = (loss: number) => `up, but ${Math.round(100 * loss)}\u00a0% of probes failed`

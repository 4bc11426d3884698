import { safeDefaultsLevel } from '../../../api/defaults'
import { parseDuration, span } from '../../../shared/Time'
import type { Json } from './json'

const milliseconds = (value: unknown) => Number(value) * 1000 || (typeof value === 'string' ? parseDuration(value) : 0)

/** The longest time, in milliseconds, until so many vantages find that an endpoint hangs. It mirrors Monitor.DetectionTime in Go. */
export function detectionTime(monitor: Json, vantages: number, level: number): number {
  const interval = milliseconds(monitor.interval) || 10_000
  const timeout = milliseconds(monitor.timeout) || Math.min(interval / 2, 5000)
  const fall = Number(monitor.fall) || 3
  const patient = fall > 3 || milliseconds(monitor.holdDown) || monitor.resume === 'manual' || monitor.exclusive
  const defaultConfirm = level < safeDefaultsLevel || patient ? 0 : Math.min(1000, interval)
  const confirm = monitor.confirm === 'off' ? 0 : milliseconds(monitor.confirm) || defaultConfirm
  if (!confirm) return fall * interval + timeout
  const alone = interval + timeout + (fall > 1 ? Math.max(timeout, confirm) + (fall - 2) * confirm : 0)
  return Math.min(alone, interval / vantages + 2 * timeout + (fall - 1) * confirm)
}

const roundedUp = (ms: number) => span(Math.ceil(ms / 1000) * 1000)

export function detectionText(monitor: Json, level: number): string {
  const [one, three] = [1, 3].map((vantages) => roundedUp(detectionTime(monitor, vantages, level)))
  return one === three
    ? `Detection time: up to ${one}.`
    : `Detection time: up to ${three} if three nodes run the health check. If only one node runs it, detection takes up to ${one}.`
}

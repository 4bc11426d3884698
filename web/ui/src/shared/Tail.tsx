import { Text } from '@mantine/core'

import type { Schemas } from '../api/client'
import { Chart } from './chart'
import { Panel } from './Panel'
import { span } from './Time'

type Tail = Schemas['Tail']

/** A milestone in a longer step, in seconds, is rounded up to the step's end. */
const longestExactStep = 5

const percent = (v: number) => `${Number(v.toPrecision(3))}\u00a0%`

/**
 * The curve's times in Unix seconds and its values in percent, with a gap wherever data is missing.
 * Each point is the average of a period, so it is drawn as a step, which falls where the milestones say.
 */
function curve({ startAt, points }: Tail) {
  const start = Date.parse(startAt) / 1000
  const times: number[] = []
  const values: (number | null)[] = []
  let end = 0
  for (const p of points) {
    if (p.from > end) {
      times.push(start + p.from)
      values.push(null)
    }
    for (const at of p.to > p.from ? [Math.max(p.from, end) + 0.001, p.to] : [p.to]) {
      times.push(start + at)
      values.push(100 * p.share)
    }
    end = p.to
  }
  return { times, values }
}

/**
 * How traffic leaves a drained target, as a share of its rate before.
 * If the measurement has `ended`, it has no present rate, and leaves out the milestones that it did not last for.
 */
export function TailPanel({ tail, ended }: { tail: Tail; ended?: boolean }) {
  const { times, values } = curve(tail)
  const most = 25 * Math.ceil(Math.max(100, ...values.map((v) => v ?? 0)) / 25)
  const pending = tail.problem || times.length === 0 ? 'unknown' : 'not reached'
  const milestones = [
    [50, tail.gone50],
    [90, tail.gone90],
    [99, tail.gone99],
  ] as const
  const shown = milestones.filter(([, seconds]) => !ended || seconds !== undefined)
  const reached = tail.points.filter((p) => milestones.some(([, seconds]) => seconds === p.to))
  const step = Math.max(0, ...reached.map((p) => p.to - p.from))
  const source = tail.source === 'load' ? 'the loads that your servers report' : 'your access logs'
  if (times.length < 2 && shown.length === 0) return null

  return (
    <Panel
      title="Traffic leaving"
      note={`Measured from ${source}${step > longestExactStep ? `, in steps of ${span(step * 1000)}` : ''}.`}
    >
      {times.length > 1 && (
        <Chart
          label="Remaining traffic, as a percentage of the earlier rate"
          times={times}
          format={percent}
          most={most}
          lines={[{ label: 'Still arriving', color: 'var(--m-accent)', values, fill: true }]}
        />
      )}
      {shown.length > 0 && (
        <dl className="facts">
          {shown.map(([share, seconds]) => (
            <div key={share}>
              <dt>{share}&nbsp;% gone</dt>
              <dd className="num">{seconds === undefined ? pending : `after ${span(seconds * 1000)}`}</dd>
            </div>
          ))}
        </dl>
      )}
      {!ended && (
        <Text size="sm" mt="xs">
          {tail.text.replace(/^./, (c) => c.toUpperCase())}.
        </Text>
      )}
    </Panel>
  )
}

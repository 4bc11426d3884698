import { Text } from '@mantine/core'

import type { Schemas } from '../api/client'
import { Chart } from './chart'
import { Panel } from './Panel'
import { span } from './Time'

type Tail = Schemas['Tail']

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

/** How traffic leaves a drained target, as a share of its rate before. */
export function TailPanel({ tail }: { tail: Tail }) {
  const { times, values } = curve(tail)
  const most = 25 * Math.ceil(Math.max(100, ...values.map((v) => v ?? 0)) / 25)
  const pending = tail.problem || times.length === 0 ? 'unknown' : 'not reached'
  const milestones = [
    [50, tail.gone50],
    [90, tail.gone90],
    [99, tail.gone99],
  ] as const
  return (
    <Panel
      title="Traffic leaving"
      note={
        tail.source === 'load' ? 'Measured from the loads that your servers report.' : 'Measured from your access logs.'
      }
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
      <dl className="facts">
        {milestones.map(([share, seconds]) => (
          <div key={share}>
            <dt>{share}&nbsp;% gone</dt>
            <dd className="num">{seconds === undefined ? pending : `after ${span(seconds * 1000)}`}</dd>
          </div>
        ))}
      </dl>
      <Text size="sm" mt="xs">
        {tail.text.replace(/^./, (c) => c.toUpperCase())}.
      </Text>
    </Panel>
  )
}

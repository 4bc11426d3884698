import { expect, test } from 'vitest'

import { barsOf } from './HealthStrip'
import { stepsOf } from './timeline'
import { uptime } from './uptime'

const at = new Date(0).toISOString()

function steps(status: 'up' | 'down' | 'unknown', losses: number[]) {
  return stepsOf({
    timeline: [{ at, status, down: status === 'down' ? 1 : 0 }],
    vantages: losses.map((loss, i) => ({ vantage: `ns${i}`, points: [{ at, loss }] })),
  })
}

test.each([
  ['up', [0.5, 0.1, 0.4], 'degraded'],
  ['up', [0.5], 'degraded'],
  ['up', [0, 1, 0], 'up'],
  ['up', [1, 0], 'up'],
  ['up', [0.1, 0.2, 0.2], 'up'],
  ['up', [], 'up'],
  ['down', [1, 1, 1], 'down'],
  ['unknown', [1], 'unknown'],
] as const)('a step that is %s with losses of %j is %s', (status, losses, want) => {
  expect(steps(status, [...losses])[0]?.status).toBe(want)
})

test('a degraded step shows in the strip, and counts as up', () => {
  const degraded = steps('up', [0.5, 0.1, 0.4])
  expect(barsOf([...degraded, ...steps('up', [0])], 0, 10_000, 10_000, 1)).toMatchObject([
    { status: 'degraded', loss: 0.4 },
  ])

  const timeline = [{ at, status: 'up', down: 0 }] as const
  const check = { timeline, changes: [], vantages: [{ vantage: 'ns1', points: [{ at, loss: 0.5 }] }] }
  expect(uptime([check], { from: at, to: new Date(10_000).toISOString(), step: '10s' })).toBe(1)
})

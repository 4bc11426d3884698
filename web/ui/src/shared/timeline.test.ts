import { expect, test } from 'vitest'

import { barsOf, uptime } from './HealthStrip'
import { stepsOf } from './timeline'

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
  expect(uptime(degraded)).toBe(1)
})

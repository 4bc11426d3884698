import { expect, test } from 'vitest'

import { uptime } from './uptime'

const at = (seconds: number) => new Date(seconds * 1000).toISOString()
const point = (seconds: number, down: number) => ({ at: at(seconds), status: down > 0 ? 'down' : 'up', down }) as const

// The server is first probed at 800 s, and is down from 880 s to 930 s.
const changes = [
  { at: at(930), was: 'down', status: 'up' },
  { at: at(880), was: 'up', status: 'down' },
  { at: at(800), was: 'unknown', status: 'up' },
] as const

test.each([
  ['15m0s', [point(0, 0.2), point(900, 0.3)]],
  ['2m0s', [point(720, 0), point(840, 0.42), point(960, 0)]],
])('the uptime in steps of %s is that of the changes', (step, timeline) => {
  expect(uptime([{ timeline, changes }], { from: at(0), to: at(1000), step })).toBeCloseTo(0.75)
})

test('a step that has just begun counts only for its time so far', () => {
  const check = { timeline: [point(0, 0), point(900, 1)], changes: [] }
  expect(uptime([check], { from: at(0), to: at(1000), step: '15m0s' })).toBeCloseTo(0.9)
})

test('time without data is neither up nor down', () => {
  const period = { from: at(0), to: at(600), step: '1m0s' }
  const unknown = { at: at(60), status: 'unknown', down: 0 } as const

  expect(uptime([{ timeline: [point(0, 0.5), unknown, point(300, 0)], changes: [] }], period)).toBeCloseTo(0.75)
  expect(uptime([{ timeline: [unknown], changes: [] }], period)).toBeUndefined()
})

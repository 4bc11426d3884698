import { expect, test } from 'vitest'

import { doneResult, doneWord } from './failoverResult'

const none = { all: 2, up: 0, down: 0, degraded: 0, onFallback: 0, unknown: 0, unmonitored: 0 }

test.each([
  ['up', true, { up: 2 }, 'up'],
  ['degraded', true, { onFallback: 2 }, 'drained'],
  ['down', true, { up: 1, down: 1 }, 'down'],
  ['degraded', true, { degraded: 1 }, 'degraded'],
  ['degraded', true, { onFallback: 1, unmonitored: 1 }, 'unknown'],
  ['unknown', false, { onFallback: 2 }, 'unknown'],
] as const)('with the tone %s, current %s and %j, a run that is done is %s', (tone, current, counts, state) => {
  expect(doneResult({ tone, current, services: { ...none, ...counts } }).state).toBe(state)
})

test('without a status, a run that is done is not measured', () => {
  expect(doneResult().state).toBe('unknown')
})

test('a run that is done says that its drains stay, unless there is worse to say', () => {
  expect(doneWord({ state: 'drained', inForce: true })).toBe('done; its drains stay')
  expect(doneWord({ state: 'down', trouble: 'a service is down', inForce: true })).toBe('done; a service is down')
  expect(doneWord({ state: 'unknown' })).toBe('done')
})

import { expect, test } from 'vitest'

import { endedUnrepaired } from './words'

const incidents = [
  { id: 'i1', ended: '2026-01-02T03:04:00Z', unrepaired: 'A drain by ann ended the incident.' },
  { id: 'i2', ended: '2026-01-02T03:04:00Z' },
]

test('only the report of an incident that a drain ended is no recovery', () => {
  const at = { restored: '2026-01-02T03:09:00Z' }

  expect(endedUnrepaired({ incidents: ['i1'], at }, incidents)).toBe(true)
  expect(endedUnrepaired({ incidents: ['i1'], at: {} }, incidents)).toBe(true)
  expect(endedUnrepaired({ incidents: ['i2'], at }, incidents)).toBe(false)
  expect(endedUnrepaired({ at }, incidents)).toBe(false)
})

test('a failure that was over before the drain has recovered', () => {
  expect(endedUnrepaired({ incidents: ['i1'], at: { restored: '2026-01-02T03:03:30.5Z' } }, incidents)).toBe(false)
})

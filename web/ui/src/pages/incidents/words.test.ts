import { expect, test } from 'vitest'

import { endedUnrepaired } from './words'

test('only the report of an incident that a drain ended is no recovery', () => {
  const incidents = [{ id: 'i1', unrepaired: 'A drain by ann ended the incident.' }, { id: 'i2' }]

  expect(endedUnrepaired({ incidents: ['i1'] }, incidents)).toBe(true)
  expect(endedUnrepaired({ incidents: ['i2'] }, incidents)).toBe(false)
  expect(endedUnrepaired({}, incidents)).toBe(false)
})

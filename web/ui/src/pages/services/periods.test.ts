import { expect, test } from 'vitest'

import { column, costText, keptMonths, monthName, timeText } from './periods'

const empty = { from: '', to: '', up: 0, fallback: 0, degraded: 0, down: 0, unknown: 0 }

test('a day that was up whenever it was known is drawn as up', () => {
  expect(column({ ...empty, up: 60, unknown: 86_340 })).toMatchObject([
    { key: 'up', share: 1 },
    { key: 'unknown', share: 0 },
  ])
  expect(column({ ...empty, unknown: 86_400 })).toMatchObject([{ key: 'unknown', share: 1 }])
})

test('a cost that was not measured is not zero', () => {
  const measured = { ...empty, failovers: { pools: 36.2, servers: 0, notMeasured: 0, atLeast: true } }
  expect(costText(empty, 'pools')).toBe('not measured')
  expect(costText(measured, 'pools')).toBe('at least 36 s')
  expect(costText(measured, 'servers')).toBe('0 s')
})

test('times keep two units', () => {
  expect([0.2, 59.6, 239, 25_140, 86_460].map(timeText)).toEqual([
    'under 1 s',
    '1 min',
    '3 min 59 s',
    '6 h 59 min',
    '1 d',
  ])
})

test('the months reach back 90 days', () => {
  expect(keptMonths(Date.parse('2026-03-01T00:30:00Z'))).toEqual(['2026-03', '2026-02', '2026-01', '2025-12'])
  expect(keptMonths(Date.parse('2026-12-31T23:30:00Z'))).toEqual(['2026-12', '2026-11', '2026-10'])
  expect(['2026-01', '2026-13'].map(monthName)).toEqual(['January 2026', '2026-13'])
})

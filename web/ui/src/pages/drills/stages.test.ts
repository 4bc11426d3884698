import { expect, test } from 'vitest'

import { stagesOf } from './stages'
import type { Report } from './words'

const base: Report = {
  id: 'd1',
  kind: 'drill',
  drill: 'd1',
  title: 'Outage of region/us',
  targets: ['region/us'],
  result: 'done',
  achieved: '8.4s',
  at: {
    first: '2026-01-06T09:00:00Z',
    decided: '2026-01-06T09:00:02Z',
    closed: '2026-01-06T09:00:08.4Z',
    restored: '2026-01-06T09:00:14Z',
    ended: '2026-01-06T09:00:20Z',
  },
}

test('the picture counts from the outage, and has the target in its place', () => {
  const { stages, target } = stagesOf({ ...base, rto: '7s' })

  expect(stages.map((s) => `${s.name} ${s.time}`)).toEqual([
    'Simulated outage began 0 s',
    'Noticed 2 s',
    'Answers changed not measured',
    'Recovery target 7 s',
    'Cached answers expired (recovery) 8.4 s',
    'Restored 14 s',
  ])
  expect(target).toBe(50)
})

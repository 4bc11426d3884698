import { expect, test } from 'vitest'

import { type ControlPlan, commandOf, durationOf, plainDrain, requestOf } from './controlPlan'

const now = Date.parse('2026-01-02T03:00:00Z')
const read = (plan: Partial<ControlPlan>) => requestOf('region/eu', { ...plainDrain, ...plan }, now)

test('a drain starts now and never lifts itself', () => {
  expect(read({})).toEqual({ request: { target: 'region/eu', action: 'drain' }, mistakes: {} })
})

test.each<[Partial<ControlPlan>, string]>([
  [
    { pace: 'even', pauseWhen: ['load:region/us>90'], end: '2h', giveWay: true },
    "drain region/eu --over 10m --pause-when 'load:region/us>90' --for 2h --give-way",
  ],
  [
    { action: 'share', share: '0 %', pace: 'steps', steps: '50%, 0%', override: ['keep'] },
    'share region/eu 0 --steps 50,0 --every 2m --override keep',
  ],
  [
    { start: 'time', time: '2026-01-02T04:00', end: 'other', duration: '3 days' },
    'drain region/eu --in 3600s --for 3d',
  ],
  [{ force: true }, 'drain region/eu --force'],
  [{ action: 'force-up', pace: 'even', giveWay: true, force: true }, 'force up region/eu'],
])('%j is meridian %s', (plan, command) => {
  expect(commandOf(read(plan).request, '')).toBe(command)
})

test.each<[Partial<ControlPlan>, string]>([
  [{ action: 'share', share: '' }, 'share'],
  [{ action: 'share', share: '101' }, 'share'],
  [{ pace: 'even', over: '10' }, 'over'],
  [{ pace: 'steps', steps: 'half' }, 'steps'],
  [{ start: 'time', time: '2026-01-02T02:59' }, 'time'],
  [{ start: 'time' }, 'time'],
  [{ end: 'other' }, 'duration'],
])('%j has a mistake in %s', (plan, field) => {
  expect(Object.keys(read(plan).mistakes)).toEqual([field])
})

test.each([
  ['1 hour 30 min', '1h30m'],
  ['10 M', '10m'],
  ['1 30m', undefined],
])('the duration %j is %j', (text, sent) => {
  expect(durationOf(text)).toBe(sent)
})

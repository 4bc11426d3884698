import { expect, test } from 'vitest'

import type { Control } from '../api/controls'
import { progress, timeLeft } from './progress'

const at = (s: number) => new Date(s * 1000).toISOString()
const open: Control['window'] = { state: 'draining', maxTTL: 60, nodes: [] }
const closed: Control['window'] = { ...open, state: 'drained' }
const served = { ...open, stillServed: ['endpoint/web/a'] }
const drain: Control = {
  id: 'c1',
  target: 'region/eu',
  action: 'drain',
  reason: 'upgrade',
  actor: 'user/ops',
  createdAt: at(0),
  phase: 'in-force',
  kept: 0,
  window: { ...open, closesAt: at(52) },
}
const ramp = { steps: [75, 50, 25, 0], every: '2m', done: 2, nextAt: at(10) }
const tail = { state: 'gone', text: '', source: 'requests', startAt: at(0), throughAt: at(60), points: [] }
const judged = (result: string) => ({ window: closed, tail, verdict: { result, text: '', below: 0.01, rows: [] } })

test.each<[Partial<Control>, string]>([
  [{}, 'Keep it running for 0:52'],
  [{ action: 'share', share: 0 }, 'Keep it running for 0:52'],
  [{ window: closed }, 'DNS caches have expired; traffic not measured'],
  [judged('safe'), 'Safe to power off'],
  [{ ...judged('safe'), tail: undefined }, 'Safe to power off'],
  [{ ...judged('unknown'), tail: undefined }, 'DNS caches have expired; traffic not measured'],
  [judged('quiet'), 'Traffic has left'],
  [judged('unsafe'), 'Not safe to power off'],
  [judged('unknown'), 'Not safe to power off'],
  [{ window: { ...open, closesAt: at(-5) } }, 'Confirming with every node…'],
  [{ target: 'service/www.example.com', window: closed }, 'Drained for this service'],
  [{ covers: { count: 1, endpoints: [], sharedWith: ['endpoint api/a'] } }, 'Drained in 0:52'],
  [{ covers: { count: 0, endpoints: [] }, window: closed }, 'Not safe to power off'],
  [{ phase: 'ramping', kept: 50, ramp, window: served }, 'Keep it running for about 3:11'],
  [{ phase: 'ramping', kept: 50, ramp, window: served, failover: 'd281' }, 'Drained in about 3:11'],
  [{ phase: 'paused', kept: 50, ramp }, 'Ramp paused'],
  [{ phase: 'returning', window: closed }, 'Traffic is returning'],
  [{ phase: 'planned', startsAt: at(600) }, 'Starts in 10:00'],
  [{ phase: 'refused' }, 'Did not start'],
  [{ action: 'force-up', window: closed }, 'Forced up'],
  [{ action: 'share', share: 20, kept: 20, window: closed }, 'Gets 20\u00a0% of its usual traffic'],
])('%j reads %s', (change, text) => {
  expect(progress({ ...drain, ...change }, 0).text).toBe(text)
})

test.each<[Partial<Control>, string]>([
  [{ window: { ...open, state: 'publishing' } }, 'every node'],
  [{ window: { state: 'incomplete', nodes: [{ node: 'ns2', id: '2', reachable: false }] } }, 'Cannot reach node ns2'],
  [{ window: served }, 'web/a because a service has no other server to use'],
  [{ window: served, overriddenBy: ['c2'] }, 'overridden by c2'],
  [
    { window: closed, handovers: [{ pool: 'orders', from: 'pg1', control: 'c1', phase: 'waiting', at: at(0) }] },
    'new primary in orders',
  ],
  [
    { window: { ...served, nodes: [{ node: 'ns1', id: '1', reachable: true }] } },
    'Secondary nameservers may still return web/a',
  ],
  [{ window: closed, outages: ['service www has no working endpoint'] }, 'Service www has no working endpoint'],
  [{ local: true }, 'this node only'],
  [{ expiresAt: at(30) }, 'will end before'],
])('%j is not safe: %s', (change, why) => {
  expect(progress({ ...drain, ...change }, 0)).toMatchObject({
    text: 'Not safe to power off',
    detail: expect.stringContaining(why),
  })
})

test('only measurements turn a drain green', () => {
  expect(progress({ ...drain, window: closed }, 0).state).toBe('drained')
  expect(progress({ ...drain, ...judged('safe') }, 0).state).toBe('up')
})

test('time left is rounded up', () => {
  expect([-5, 1, 59_001, 3_723_000, 180_000_000].map(timeLeft)).toEqual(['0:00', '0:01', '1:00', '1:02:03', '2 d 2 h'])
})

const dead = { text: 'down, and drained', tone: 'down', drainedUp: 0, drainedDown: 1 } as const

test('a drain says that its servers are down', () => {
  expect(progress({ ...drain, label: dead }, 0).servers).toBe(dead)
  expect(progress({ ...drain, label: { ...dead, text: 'drained', tone: 'drained' } }, 0).servers).toBeUndefined()
})

test('a real failover is never safe to power off', () => {
  const label = { ...dead, text: 'down, and kept out by failover d281' }
  const got = progress({ ...drain, ...judged('safe'), failover: 'd281', label } as Control, 0)

  expect(got).toMatchObject({ state: 'down', text: 'Down, and kept out by failover d281' })
})

test('a simulated outage is not called forced', () => {
  expect(progress({ ...drain, action: 'force-down', drill: 'd7' }, 0).text).toBe('Simulated outage')
})

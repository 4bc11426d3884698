import { expect, test } from 'vitest'

import type { PoolHealth } from '../../api/standing'
import { type State, states } from '../../shared/Status'
import { badgeOf } from '../incidents/states'
import { clientStates, serviceStanding } from './clients'

const none = { up: 0, degraded: 0, down: 0, drained: 0, unknown: 0 }

// Each pool has one endpoint, and is named after that endpoint's state.
const byPool = new Map(
  states.map((pool): [string, PoolHealth[]] => [
    pool,
    [{ pool, region: '', counts: { ...none, [pool]: 1 }, unchecked: pool === 'unknown' ? 1 : 0 }],
  ]),
)

test.each<[State, State, string | undefined, State, string | undefined]>([
  ['up', 'up', 'up', 'up', undefined],
  ['up', 'up', undefined, 'unknown', undefined],
  ['up', 'up', 'down', 'down', 'down'],
  ['up', 'down', 'down', 'down', 'down'],
  ['up', 'up', 'inside down', 'down', 'inside down'],
  ['down', 'up', 'outside down', 'down', 'outside down'],
  ['down', 'up', 'fallback', 'degraded', 'served elsewhere'],
  ['up', 'unknown', 'unmonitored', 'unknown', 'not monitored'],
])('outside %s and inside %s, reported as %s, is %s', (outside, inside, clients, state, word) => {
  const service = {
    name: 'www.example.com',
    steer: { pool: outside },
    inside: { sources: ['10.0.0.0/8'], steer: { pool: inside } },
  }
  const got = serviceStanding(service, new Map(), byPool, clients)
  expect([got.state, got.word]).toEqual([state, word])
})

test('the node says which side is down', () => {
  const report = { byService: { a: 'down', b: 'down' }, downSides: { b: 'inside' } }
  expect(clientStates(report)).toEqual({ a: 'down', b: 'inside down' })
})

test.each(['fallback', 'degraded', 'down'])('%s has the same sign now as in the history', (clients) => {
  const got = serviceStanding({ steer: { pool: 'up' } }, new Map(), byPool, clients)
  expect({ state: got.sign ?? got.state, word: got.word }).toEqual(badgeOf(clients))
})

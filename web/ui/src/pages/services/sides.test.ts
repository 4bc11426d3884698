import { expect, test } from 'vitest'

import type { PoolHealth } from '../../api/standing'
import { type State, states } from '../../shared/Status'
import { serviceStanding } from './sides'

const none = { up: 0, degraded: 0, down: 0, drained: 0, unknown: 0 }

// Each pool has one endpoint, and is named after that endpoint's state.
const byPool = new Map(
  states.map((pool): [string, PoolHealth[]] => [
    pool,
    [{ pool, region: '', counts: { ...none, [pool]: 1 }, unchecked: pool === 'unknown' ? 1 : 0 }],
  ]),
)

test.each<[State | undefined, State, State | undefined, State, string | undefined]>([
  ['up', 'up', undefined, 'up', undefined],
  ['up', 'down', undefined, 'down', 'inside down'],
  ['up', 'down', 'down', 'down', 'inside down'],
  ['down', 'up', 'down', 'down', 'outside down'],
  ['down', 'down', 'down', 'down', undefined],
  ['up', 'drained', 'drained', 'drained', 'inside drained'],
  ['up', 'unknown', undefined, 'unknown', 'inside not monitored'],
  ['up', 'unknown', 'down', 'down', undefined],
  [undefined, 'down', undefined, 'down', undefined],
  [undefined, 'unknown', undefined, 'unknown', 'not monitored'],
])('outside %s and inside %s, reported as %s, is %s', (outside, inside, failing, state, word) => {
  const service = {
    name: 'www.example.com',
    steer: { pool: outside },
    inside: { sources: ['10.0.0.0/8'], steer: { pool: inside } },
  }
  const got = serviceStanding(service, new Map(), byPool, failing)
  expect([got.state, got.word]).toEqual([state, word])
})

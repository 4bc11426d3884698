import { expect, test } from 'vitest'

import { type EndpointHealth, sinceOf } from './standing'

const early = '2026-01-02T03:00:00Z'
const late = '2026-01-02T04:00:00Z'
const health = { endpoint: 'endpoint/web/a', pool: 'web', region: 'us', checks: [], since: early }

test.each<[string, Pick<EndpointHealth, 'measured' | 'effective' | 'state'> & Partial<EndpointHealth>, string?]>([
  ['down', { measured: 'down', effective: 'down', state: 'down' }, early],
  ['in a simulated outage', { measured: 'up', effective: 'down', state: 'down' }, undefined],
  ['no longer measured', { measured: 'up', effective: 'up', state: 'unknown' }, undefined],
  ['drained after failing', { measured: 'down', effective: 'drained', state: 'drained', drainedSince: late }, late],
  [
    'failed while drained',
    { measured: 'down', effective: 'drained', state: 'drained', since: late, drainedSince: early },
    late,
  ],
  [
    'healed while drained',
    { measured: 'up', effective: 'drained', state: 'drained', since: late, drainedSince: early },
    early,
  ],
])('the time beside a server that is %s is when that began', (_, fields, want) => {
  expect(sinceOf({ ...health, ...fields })).toBe(want)
})

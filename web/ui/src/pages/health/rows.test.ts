import { expect, test } from 'vitest'

import type { ServerHealth } from '../../api/serverHealth'
import type { EndpointHealth } from '../../api/standing'
import { inPoolOrder, isIn, rowOf } from './rows'

const server = (...endpoints: string[]) => ({ endpoints }) as ServerHealth

test.each([
  ['unknown', ['up', 'unknown'], 'partly unknown'],
  ['up', ['up', 'unknown'], undefined],
  ['down', ['down', 'unknown'], undefined],
  ['degraded', ['up', 'down'], 'partly down'],
  ['up', ['up', 'drained'], 'partly drained'],
] as const)('a server is %s if the node says so, and its endpoints are %j', (state, parts, word) => {
  const details = parts.map(
    (part, i) => ({ endpoint: `e${i}`, state: part, checks: [{ verdict: {} }] }) as EndpointHealth,
  )
  const row = rowOf({ ...server('e0', 'e1'), state }, new Map(details.map((e) => [e.endpoint, e])))

  expect(row.state).toBe(state)
  expect(row.word?.startsWith('partly') ? row.word : undefined).toBe(word)
})

test('servers are listed in the order of their first endpoints', () => {
  const pools = ['api', 'www'].map((name) => ({ name, endpoints: [{ name: 'z' }, { name: 'a' }] }))
  const sorted = [server('endpoint/api/z', 'endpoint/www/a'), server('endpoint/api/a'), server('endpoint/www/z')]

  expect(inPoolOrder(sorted.toReversed(), pools)).toEqual(sorted)
})

test('a drained server that is down counts as both', () => {
  const label = { text: 'down, and drained', tone: 'down', drainedUp: 0, drainedDown: 1 } as const
  const row = rowOf({ ...server('e0'), state: 'drained', label }, new Map())

  expect(row.word).toBe(label.text)
  expect([isIn(row, ['down']), isIn(row, ['drained']), isIn(row, ['up'])]).toEqual([true, true, false])
})

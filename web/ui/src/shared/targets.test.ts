import { expect, test } from 'vitest'

import { Servers } from '../api/servers'
import { machineTargets, serverTargets } from './targets'

test('a server is covered in every pool, with few controls', () => {
  const both = ['192.0.2.1', '2001:db8::1']
  expect(serverTargets(both, [['a', 'b'], ['a']])).toEqual(['address/192.0.2.1'])
  expect(
    serverTargets(both, [
      ['a', 'b'],
      ['a', 'c'],
    ]),
  ).toEqual(both.map((a) => `address/${a}`))
  expect(serverTargets(['lb.example.net'], [['a', 'b']])).toEqual(['a', 'b'])
})

test('a drain of one machine leaves another alone', () => {
  const servers = new Servers([
    { name: 'web', endpoints: [{ name: 'a', addresses: ['192.0.2.1', '192.0.2.2'] }] },
    { name: 'api', endpoints: [{ name: 'b', address: '192.0.2.2' }] },
  ])
  expect(machineTargets('endpoint/web/a', servers)).toEqual(['address/192.0.2.1'])
})

import { expect, test } from 'vitest'

import { Servers } from '../api/servers'
import { machineEndpoints, machineTargets, serverTargets } from './targets'

test('a server is covered in every pool, with few controls', () => {
  const both = ['192.0.2.1', '2001:db8::1']
  expect(serverTargets(both, [['a', 'b'], ['a']], true)).toEqual(['address/192.0.2.1'])
  expect(
    serverTargets(
      both,
      [
        ['a', 'b'],
        ['a', 'c'],
      ],
      true,
    ),
  ).toEqual(both.map((a) => `address/${a}`))
  expect(serverTargets(['lb.example.net'], [['a', 'b']], true)).toEqual(['address/lb.example.net'])
  expect(serverTargets(['lb.example.net'], [['a', 'b']], false)).toEqual(['a', 'b'])
})

const server = (endpoint: string, region: string, ...addresses: string[]) => ({
  name: endpoint,
  region,
  addresses,
  endpoints: [`endpoint/${endpoint}`],
})

test('a drain of one machine leaves another alone', () => {
  const servers = new Servers(
    [server('web/a', '', '192.0.2.1', '192.0.2.2'), server('api/b', '', '192.0.2.2')],
    [
      { name: 'web', endpoints: [{ name: 'a', addresses: ['192.0.2.1', '192.0.2.2'] }] },
      { name: 'api', endpoints: [{ name: 'b', address: '192.0.2.2' }] },
    ],
  )
  expect(machineTargets('endpoint/web/a', servers)).toEqual(['address/192.0.2.1'])
  expect([...machineEndpoints('endpoint/web/a', servers)]).toEqual(['endpoint/web/a'])
})

test('a drain covers every endpoint with the address, even in another region', () => {
  const servers = new Servers(
    ['eu', 'us'].map((name) => server(`${name}/a`, name, '10.0.0.1')),
    ['eu', 'us'].map((name) => ({ name, region: name, endpoints: [{ name: 'a', address: '10.0.0.1' }] })),
  )
  expect([...machineEndpoints('endpoint/us/a', servers)]).toEqual(['endpoint/eu/a', 'endpoint/us/a'])
})

test('an endpoint stands for itself while its new address is known only from its pool', () => {
  const pools = [{ name: 'web', endpoints: [{ name: 'a', address: '192.0.2.9' }] }]
  const servers = new Servers([server('web/a', '', '192.0.2.1')], pools)
  expect(machineTargets('endpoint/web/a', servers)).toEqual(['endpoint/web/a'])
})

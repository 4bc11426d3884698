import { expect, test } from 'vitest'

import { Servers } from './servers'

const db1 = {
  name: 'db1 (192.0.2.9)',
  region: 'us',
  addresses: ['192.0.2.9', '2001:db8::1'],
  endpoints: ['endpoint/api/server-1', 'endpoint/www/db1'],
}
const lb = { name: 'lb.example.net', region: 'us', addresses: ['lb.example.net'], endpoints: ['endpoint/api/server-3'] }

const servers = new Servers(
  [db1, lb],
  [
    {
      name: 'api',
      endpoints: [
        { name: 'server-1', addresses: ['2001:db8::1', '192.0.2.9'] },
        { name: 'server-3', hostname: 'lb.example.net.' },
      ],
    },
    { name: 'www', endpoints: [{ name: 'db1', address: '192.0.2.9' }] },
  ],
)

test('each address of a dual-stack server finds it, but only the endpoints that have that address', () => {
  expect(db1.addresses.map((address) => servers.of(`address/${address}`))).toEqual([db1, db1])
  expect(db1.addresses.map((address) => servers.at(address))).toEqual([db1.endpoints, ['endpoint/api/server-1']])
})

test('a hostname is found without its final dot', () => {
  expect(servers.at('lb.example.net')).toEqual(lb.endpoints)
})

test('a pool is named only for a part of a server', () => {
  expect(servers.inText('endpoint/www/db1, api/server-3 and 10.0.0.0/8.', 'partName')).toBe(
    'db1 (192.0.2.9) in pool www, lb.example.net and 10.0.0.0/8.',
  )
})

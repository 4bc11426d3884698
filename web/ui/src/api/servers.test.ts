import { expect, test } from 'vitest'

import { Servers } from './servers'

const servers = new Servers([
  {
    name: 'api',
    region: 'us',
    endpoints: [
      { name: 'server-1', addresses: ['2001:db8::1', '192.0.2.10', '192.0.2.9'] },
      { name: '192-0-2-2', address: '192.0.2.2' },
      { name: 'server-3', hostname: 'lb.example.net.' },
      { name: 'server-4', addresses: ['2001:db8:1::', '2001:db8::f'] },
      { name: 'mx' },
    ],
  },
  {
    name: 'www',
    region: 'us',
    endpoints: [
      { name: 'db1', address: '192.0.2.9' },
      { name: 'server-2', address: '192.0.2.2', region: 'eu' },
    ],
  },
])

test('endpoints with the same region and lowest address are one server', () => {
  expect(servers.all.map((s) => s.name)).toEqual([
    'db1 (192.0.2.9)',
    '192.0.2.2',
    'lb.example.net',
    '2001:db8::f',
    'api/mx',
    '192.0.2.2',
  ])
  expect(servers.of('address/2001:db8::1')?.endpoints).toEqual(['endpoint/api/server-1', 'endpoint/www/db1'])
})

test('a pool is named only for a part of a server', () => {
  expect(servers.inText('endpoint/www/db1, api/server-3 and 10.0.0.0/8.', 'partName')).toBe(
    'db1 (192.0.2.9) in pool www, lb.example.net and 10.0.0.0/8.',
  )
})

import { expect, test } from 'vitest'

import { otherNodes } from './otherNodes'

test.each([
  ['https://192.0.2.1:8443', ':8443', '192.0.2.2:7300', { origin: 'https://192.0.2.2:8443' }],
  ['https://gtm.example.com', '[::]:443', '[2001:db8::2]:7300', { origin: 'https://[2001:db8::2]:443' }],
  ['https://ns1.example.com', '127.0.0.1:8080', '192.0.2.2:7300', { origin: 'https://ns2.example.com' }],
  ['http://127.0.0.1:8080', '127.0.0.1:8081', '127.0.0.1:7302', { origin: 'http://127.0.0.1:8081' }],
  ['http://127.0.0.1:8080', '127.0.0.1:8080', '192.0.2.2:7300', { tunnel: 'ssh -L 8080:127.0.0.1:8080 192.0.2.2' }],
  ['http://127.0.0.1:8080', 'a/b:80', '192.0.2.2:7300', {}],
])('from %s to a node that listens on %s', (page, api, cluster, way) => {
  const members = [{ node: 'ns1' }, { node: 'ns2', api, cluster }, { node: 'probe', agent: true }] as never
  expect(otherNodes({ node: 'ns1', members }, new URL(page))).toEqual([{ name: 'ns2', ...way }])
})

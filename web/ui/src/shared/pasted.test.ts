import { expect, test } from 'vitest'

import { readClient } from './clients'
import { hostIn } from './pasted'

test.each([' www.example.com. ', 'https://me@www.example.com:8443/a?b', 'www.example.com\u200b'])(
  'the host in %j',
  (text) => {
    expect(hostIn(text)).toBe('www.example.com')
  },
)

test.each([
  ['[::1]', '::1'],
  ['[2001:db8::1]:53', '2001:db8::1'],
  ['2001:db8::53', '2001:db8::53'],
  ['192.0.2.1:53', '192.0.2.1'],
  ['192.0.2.0/24', '192.0.2.0/24'],
  ['united\u00a0 states', 'country/US'],
  ['city/US/Washington, D.C.', 'city/US/Washington, D.C.'],
])('the client %j is %s', (text, client) => {
  expect(readClient(text)).toBe(client)
})

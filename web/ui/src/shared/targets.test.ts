import { expect, test } from 'vitest'

import { serverTargets } from './targets'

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

import { expect, test } from 'vitest'

import { qualified } from './rows'

test('a server is not green while one of its services cannot tell', () => {
  expect(qualified('up', [{ state: 'up' }, { state: 'unknown' }])).toEqual({ state: 'unknown', word: 'partly unknown' })
  expect(qualified('up', [{ state: 'up' }, { state: 'up' }])).toEqual({ state: 'up' })
})

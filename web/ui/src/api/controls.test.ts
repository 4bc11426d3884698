import { expect, test } from 'vitest'

import { endOf } from './controls'

const expiresAt = '2026-01-02T03:04:05Z'

test.each([
  [{ action: 'force-down', drill: 'd1', expiresAt }, { words: 'with the drill' }],
  [{ action: 'drain', expiresAt }, { at: expiresAt }],
  [{ action: 'drain' }, { words: 'when undrained' }],
  [{ action: 'share' }, { words: 'when lifted' }],
] as const)('%j ends %j', (control, want) => {
  expect(endOf(control)).toEqual(want)
})

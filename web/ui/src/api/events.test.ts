import { expect, it } from 'vitest'

import { isNews } from './events'

it('a change is news unless it happened before the page was loaded', () => {
  expect(isNews('{"ageMs":0}', 800)).toBe(true)
  expect(isNews('{"ageMs":700}', 800)).toBe(true)
  expect(isNews('{"ageMs":900}', 800)).toBe(false)
})

import { expect, test } from 'vitest'

import { assignColors, colors } from './colors'

test('a further region gets a free colour and changes no other', () => {
  const names = Array.from({ length: 15 }, (_, i) => `region-${99 - 5 * i}`)
  const all = [...assignColors(names)]

  for (let n = 1; n < names.length; n++) expect([...assignColors(names.slice(0, n))]).toEqual(all.slice(0, n))
  expect(new Set(all.slice(0, colors).map(([, color]) => color)).size).toBe(colors)
})

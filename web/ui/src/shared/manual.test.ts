// @vitest-environment node
import { expect, test } from 'vitest'

import { pages } from '../app/nav'
import { manualFor } from './manual'

const sources = import.meta.glob<string>(['../**/*.{ts,tsx}', '!**/*.gen.ts', '!**/*.test.ts', '!**/manual.ts'], {
  query: '?raw',
  import: 'default',
  eager: true,
})

test('every page of the sidebar has its own page in the manual', () => {
  expect(pages.filter((p) => manualFor(p.to) === '/docs/operate/ui').map((p) => p.to)).toEqual(['/'])
})

test('no link to a page of the manual bypasses the lists that TestDocsLinks checks', () => {
  expect(Object.keys(sources).length).toBeGreaterThan(100)
  expect(Object.keys(sources).filter((file) => /['"`]\/docs\//.test(sources[file]!))).toEqual([])
})

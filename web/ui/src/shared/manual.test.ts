// @vitest-environment node
import { expect, test } from 'vitest'

import { pages } from '../app/nav'
import { manualFor, pageManuals, topics } from './manual'

const docs = import.meta.glob<string>('../../../../docs/*.md', { query: '?raw', import: 'default', eager: true })
const sources = import.meta.glob<string>(['../**/*.{ts,tsx}', '!**/*.gen.ts', '!**/*.test.ts', '!**/manual.ts'], {
  query: '?raw',
  import: 'default',
  eager: true,
})

/** The anchors that GitHub and the node's manual give to a page's headings. */
function anchors(markdown: string): string[] {
  const prose = markdown.replace(/^```.*?^```/gms, '')
  return [...prose.matchAll(/^#+ (.*)$/gm)].map(([, title]) =>
    title!
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  )
}

test.each([...new Set(['ui', ...Object.values(topics), ...pageManuals.map(([, page]) => page)])])(
  'the manual has %s',
  (link) => {
    const [page, anchor] = link.split('#')
    // The index leaves out the pages that only point to another.
    expect(docs['../../../../docs/README.md']).toContain(`](${page}.md)`)
    expect([undefined, ...anchors(docs[`../../../../docs/${page}.md`]!)]).toContain(anchor)
  },
)

test('every page of the sidebar has its own page in the manual', () => {
  expect(pages.filter((p) => manualFor(p.to) === '/docs/ui').map((p) => p.to)).toEqual(['/'])
})

test('no link to a page of the manual bypasses the lists that are checked here', () => {
  expect(Object.keys(sources).length).toBeGreaterThan(100)
  expect(Object.keys(sources).filter((file) => /['"`]\/docs\//.test(sources[file]!))).toEqual([])
})

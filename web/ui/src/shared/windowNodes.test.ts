import { expect, it } from 'vitest'

import { windowNodes } from './windowNodes'

const node = (name: string, more = {}) => ({ node: name, id: name, reachable: true, publishedAt: 'now', ...more })

it('lists the edges that have a problem first, and counts the others', () => {
  const { listed, rest } = windowNodes([
    node('ns1'),
    node('well', { edge: true }),
    node('off', { edge: true, reachable: false, stopped: 'confirmed' }),
    node('slow', { edge: true, publishedAt: undefined }),
    node('lost', { edge: true, reachable: false }),
  ])
  expect(listed.map((n) => n.node)).toEqual(['lost', 'slow', 'off', 'ns1'])
  expect(rest).toBe('Applied on 1 of 4 edges.')
})

it('stays short when every edge is lost', () => {
  const lost = Array.from({ length: 97 }, (_, i) => node(`e${i}`, { edge: true, reachable: false }))
  const { listed, rest } = windowNodes([...lost, node('ns1')])
  expect([listed.length, rest]).toEqual([21, 'Applied on 0 of 97 edges. The list leaves out 77 of the others.'])
})

import { QueryClient } from '@tanstack/react-query'
import { expect, test, vi } from 'vitest'

import { read } from './client'
import { get } from './queries'
import { grouping, serverList } from './servers'

vi.mock('./client')

const server = (name: string) => ({ name, region: 'us', endpoints: [`endpoint/web/${name}`] })

/** Returns a page that has read the server "old" at a Raft index, from a node that has had "new" since index 7. */
function pageWithListFrom(index: number): QueryClient {
  vi.mocked(read).mockImplementation(() =>
    Promise.resolve({ body: { items: [server('new')] }, etag: '"7"', index: 7 } as never),
  )

  const client = new QueryClient({ defaultOptions: { queries: { staleTime: Infinity } } })
  client.setQueryData(get('/pools').queryKey, { body: { items: [] }, etag: '"7"', index: 7 })
  client.setQueryData(serverList.queryKey, { body: { items: [server('old')] }, index } as never)
  return client
}

async function names(client: QueryClient): Promise<string[]> {
  const { servers } = await client.fetchQuery({ ...grouping, staleTime: 0 })
  return servers.map((s) => s.name)
}

test("the page's list is shared, and not read again while the configuration stays", async () => {
  const client = pageWithListFrom(7)
  expect(await names(client)).toEqual(['old'])
  expect(await names(client)).toEqual(['old'])
})

test('a list from before the pools were read does not count as of their revision', async () => {
  const client = pageWithListFrom(6)
  await names(client)
  expect(await names(client)).toEqual(['new'])
})

test('a list that a change has overtaken is read again at once', async () => {
  const client = pageWithListFrom(7)
  const stop = client.getQueryCache().subscribe(({ type, query }) => {
    if (type === 'updated' && query.queryKey[0] === '/servers') query.invalidate()
  })

  vi.mocked(read).mockResolvedValueOnce({ body: { items: [server('old')] }, index: 7 } as never)
  await client.invalidateQueries({ queryKey: serverList.queryKey })
  expect(await names(client)).toEqual(['new'])
  stop()
})

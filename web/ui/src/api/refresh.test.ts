import { QueryClient, QueryObserver, focusManager } from '@tanstack/react-query'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'

import { costly, refresher, seldom } from './refresh'

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] }))
afterEach(() => {
  vi.useRealTimers()
  focusManager.setFocused(undefined)
})

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)

/** A page on a node whose state is a counter. */
function openPage() {
  const client = new QueryClient({ defaultOptions: { queries: { retry: false } } })
  const { changed } = refresher(client)
  let state = 0

  const change = () => {
    state++
    changed()
  }

  const flood = async (ms: number) => {
    for (let at = 0; at < ms; at += 100) {
      change()
      await pass(100)
    }
  }

  const show = (name: string, takes: (read: number) => number, options = {}) => {
    let reads = 0
    const queryFn = async () => {
      const read = state
      await new Promise((done) => setTimeout(done, takes(++reads)))
      return read
    }
    const observer = new QueryObserver(client, { queryKey: [name], queryFn, staleTime: 15_000, ...options })
    const hide = observer.subscribe(() => {})
    return { hide, reads: () => reads, current: () => observer.getCurrentResult().data === state }
  }

  return { change, flood, show }
}

test('an idle page reads nothing, and a burst of changes causes one read', async () => {
  const page = openPage()
  const list = page.show('list', () => 10)
  await pass(600_000)
  expect(list.reads()).toBe(1)

  for (let i = 0; i < 5_000; i++) page.change()
  await pass(300)
  expect(list.current()).toBe(true)

  await pass(600_000)
  expect(list.reads()).toBe(2)
})

test('in a flood each query has its own pace, and ends with the last change', async () => {
  const page = openPage()
  const quick = page.show('quick', () => 10)
  const slow = page.show('slow', () => 2_000)
  const outside = page.show('outside', () => 10, { meta: seldom })
  await page.flood(60_000)

  expect(quick.reads()).toBeGreaterThan(40)
  expect(quick.reads()).toBeLessThanOrEqual(61)
  expect(slow.reads()).toBeLessThanOrEqual(8)
  expect(outside.reads()).toBeLessThanOrEqual(3)

  await pass(31_000)
  expect([quick, slow, outside].map((query) => query.current())).toEqual([true, true, true])
})

test('the slower a read is, the rarer a flood makes it', async () => {
  const page = openPage()
  const huge = page.show('huge', () => 20_000)
  const small = page.show('small', () => 10, { meta: costly(10_000) })
  const large = page.show('large', () => 300, { meta: costly(10_000) })
  const stalled = page.show('stalled', (read) => (read === 2 ? 30_000 : 10))
  await page.flood(120_000)

  expect(huge.reads()).toBeLessThanOrEqual(2)
  expect(small.reads()).toBeGreaterThan(80)
  expect(large.reads()).toBeLessThanOrEqual(12)
  expect(stalled.reads()).toBeGreaterThan(60)
})

test('a read that began before a change is followed by another, even if its page was left', async () => {
  const page = openPage()
  const first = page.show('list', () => 100)
  page.change()
  await pass(150)
  first.hide()
  await pass(2_000)

  const second = page.show('list', () => 100)
  await pass(150)
  expect(second.current()).toBe(true)
})

test('a read that never ends is given up', async () => {
  const page = openPage()
  const list = page.show('list', (read) => (read === 2 ? 1e9 : 10))
  await page.flood(3_000)
  expect(list.reads()).toBe(2)

  await pass(70_000)
  expect(list.current()).toBe(true)
})

test('a read that fails is repeated, although nothing more changes', async () => {
  const page = openPage()
  const list = page.show('list', (read) => {
    if (read === 2) throw new Error('no response')
    return 10
  })
  await page.flood(100)
  await pass(5_000)
  expect(list.current()).toBe(false)

  await pass(10_000)
  expect(list.current()).toBe(true)
})

test('what a form began with is not read again', async () => {
  const page = openPage()
  const base = page.show('base', () => 10, { staleTime: 'static' })
  await page.flood(5_000)
  expect(base.reads()).toBe(1)
})

test('a hidden tab catches up when it is shown', async () => {
  const page = openPage()
  const list = page.show('list', () => 10)
  focusManager.setFocused(false)
  await page.flood(5_000)
  expect(list.reads()).toBe(1)

  focusManager.setFocused(true)
  await pass(300)
  expect(list.current()).toBe(true)
})

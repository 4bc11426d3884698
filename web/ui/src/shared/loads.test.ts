import { expect, test } from 'vitest'

import { regionLoads } from './loads'

const pools = [
  { name: 'web-us', region: 'us', endpoints: [{ name: 'a' }, { name: 'b' }] },
  { name: 'api-us', region: 'us', endpoints: [{ name: 'a' }] },
  { name: 'web-eu', region: 'eu', endpoints: [{ name: 'a' }] },
]

function texts(values: Record<string, number>, only?: string[]) {
  const reports = Object.entries(values).map(([target, value]) => ({ target, value }))
  return regionLoads(reports, pools, only)?.map((r) => `${r.region} ${r.text}`)
}

test('a region has its own load, or the sum of its pools and endpoints', () => {
  expect(texts({ 'region/us': 100, 'pool/web-us': 7, 'region/eu': 300 })).toEqual(['eu 300 (75 %)', 'us 100 (25 %)'])
  const parts = { 'endpoint/web-us/a': 10, 'endpoint/web-us/b': 20, 'pool/api-us': 30, 'pool/web-eu': 40 }
  expect(texts(parts)).toEqual(['us 60 (60 %)', 'eu 40 (40 %)'])
})

test('a missing load is not zero, and leaves the others without shares', () => {
  expect(texts({ 'pool/web-us': 7, 'region/eu': 300 })).toEqual(['eu 300', 'us not reported'])
  expect(texts({ 'service/www.example.com': 5 })).toBeUndefined()
  expect(texts({ 'region/us': 0, 'region/eu': 0 })).toEqual(['us 0', 'eu 0'])
})

test('a service does not get the load of a region that has other pools too', () => {
  expect(texts({ 'region/us': 100, 'region/eu': 300 }, ['web-us', 'web-eu'])).toEqual(['eu 300', 'us not reported'])
})

import { expect, test } from 'vitest'

import { typedPlace } from './fields/Location'
import { type FieldSpec, codecs, writeField } from './fields/spec'
import { asRemovals, asWrites, nameIssues, zoneFor } from './model/changes'
import { cloudRegions, placeText } from './model/cities'
import { type Json, rebase, valueAt, withValue } from './model/json'
import { dropOrphans, followHostname, newMonitor } from './model/objects'
import { locate, readText, writeText } from './model/text'
import { withKind } from './model/tree'

test('a field edit keeps unknown fields and uses the short form where it can', () => {
  const min: FieldSpec = { key: 'ttl/min', short: 'max', label: '' }
  const long = writeField({ ttl: 30, future: {} }, min, '5s')
  expect(long).toEqual({ ttl: { max: 30, min: '5s' }, future: {} })
  expect(writeField(long, min, '')).toEqual({ ttl: 30, future: {} })
  expect(writeField({}, { key: 'weight', label: '' }, 0)).toEqual({ weight: 0 })
})

test('changing the kind of a branch keeps its children', () => {
  const geo = withKind({ weighted: [{ pool: 'a', weight: 2 }, { template: 'b' }], bias: 5 }, 'geo')
  expect(geo).toEqual({ geo: [{ pool: 'a' }], default: { template: 'b' }, bias: 5 })
  expect(withKind({ ...geo, fence: true }, 'latency')).toEqual({ latency: [{ pool: 'a' }, { template: 'b' }], bias: 5 })
  expect(withKind({ pool: 'a', role: 'primary' }, 'failover')).toEqual({
    failover: [{ pool: 'a', role: 'primary' }, { pool: '' }],
  })
})

test('a rebase keeps additions, removals and edits from both sides', () => {
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((name) => ({ name }))
  expect(rebase([a, b], [{ ...a, weight: 2 }, b, c], [{ ...a, az: 'x' }, d])).toEqual([
    { ...a, weight: 2, az: 'x' },
    d,
    c,
  ])
})

test('a new pool and its new region go with their last reference', () => {
  const doc = {
    services: [{ steer: { pool: 'p' } }],
    pools: [{ name: 'p', region: 'r' }, { name: 'unused' }],
    regions: [{ name: 'r' }],
  }
  expect(dropOrphans(doc, withValue(doc, '/services/0/steer/pool', 'q'), 'services')).toEqual({
    services: [{ steer: { pool: 'q' } }],
    pools: [{ name: 'unused' }],
  })
})

test('every write is conditional, and dependencies come first', () => {
  const base = { doc: { pools: [{ name: 'p' }] }, revision: 7 }
  expect(asWrites({ ...base.doc, regions: [{ name: 'p' }] }, base).map((p) => [p.at, p.change.ifMatch])).toEqual([
    ['/regions/0', 0],
    ['/pools/0', 7],
  ])
  expect(nameIssues({ pools: [{ name: 'q' }] }, {}, base)).toMatchObject([{ pointer: '/pools/0/name' }])
  expect(nameIssues({ ...base.doc, regoins: [] }, {}, base)).toMatchObject([{ pointer: '/regoins' }])
})

test.each([
  ['WWW.Example.com.', undefined],
  ['www', undefined],
  ['www.myexample.com', 'myexample.com'],
  ['example.org', 'example.org'],
  ['*.a.example.org', 'a.example.org'],
  ['www.bücher.example', 'xn--bcher-kva.example'],
])('%s needs the zone %s', (name, zone) => {
  expect(zoneFor({ services: [{ name }] }, ['example.com.'])).toBe(zone)
})

test.each(['', '{"a": [1]}', 'a: [1, 2, 3, 4, 5] # note\nb: text', 'a: &x [1]\nb: *x', 'b: "5"\nc: 1.0\nd:', 'a: ['])(
  'YAML written over %j reads back',
  (earlier) => {
    const doc = { a: ['NO', '1.1', { at: '22:00' }], b: 5, c: '007', d: 'two\r\nlines\n' }
    expect(readText(writeText(doc, earlier)).doc).toEqual(doc)
  },
)

test('errors have a line and column, in a bare object too', () => {
  expect(readText('a: 1\na: 2').issues).toMatchObject([{ line: 2, column: 1 }])
  expect(readText('a: &x [*x]').doc).toBeUndefined()
  expect(locate('name: p\nregion: r', [{ pointer: '/pools/0/region', message: '' }], 'pools')).toMatchObject([
    { line: 2, column: 9 },
  ])
})

test.each([
  ['30S', '30s'],
  ['30\u00a0s', '30s'],
  ['1 hour 5 min', '1h5m'],
  ['1,5m', '1.5m'],
  ['1.5', '1.5s'],
  ['500 ms', '500ms'],
  ['1,000', '1,000'],
  ['1 30', '1 30'],
])('the duration %j is sent as %j', (text, sent) => {
  expect(codecs.duration.parse(text)).toBe(sent)
})

test.each(['50.11, -8.68', '50,11 -8,68', '50,11; -8,68'])('%j are coordinates', (text) => {
  expect(typedPlace(text)).toMatchObject([{ place: { lat: 50.11, lon: -8.68 } }])
})

test.each([
  ['a:\n\u00a0\u00a0b: 1', /no-break/],
  ['name:\u00a0p', /no-break/],
  ['a:\n\u00a0-\u00a0b:\u00a01', /no-break/],
  ['{“name”: “p”}', /curly/],
])('the error for %j names the character', (text, message) => {
  expect(readText(text).issues[0]?.message).toMatch(message)
})

test('free text may contain curly quotes and no-break spaces', () => {
  const doc = { title: '“Paris”:\u00a0away', body: 'a\n\u00a0b' }
  expect(readText(writeText(doc)).doc).toEqual(doc)
})

test('several documents are joined, and an error is located in its own document', () => {
  const text =
    '---\nx-eu: &eu {region: eu}\npools:\n  - name: a\n---\n---\nregions:\npools:\n  - <<: *eu\n    name: b\n---\n'
  const doc = { pools: [{ name: 'a' }, { name: 'b', region: 'eu' }] }
  expect(readText(text).doc).toEqual(doc)
  expect(locate(text, [{ pointer: '/pools/1/name', message: '' }])).toMatchObject([{ line: 10, column: 11 }])
  expect(readText(writeText({ pools: [{ name: 'c' }] }, text)).doc).toEqual({ pools: [{ name: 'c' }] })
  expect(readText('pools: []\n---\n- name: a').issues).toMatchObject([{ line: 3 }])
  expect(readText('pools: 1\n---\npools: []').doc).toEqual({ pools: 1 })
})

test('a cloud region is found without its provider, and shows its city', () => {
  expect(cloudRegions('US-East-1')[0]).toEqual({ cloud: 'aws/us-east-1', name: 'us-east-1', exact: true })
  expect(cloudRegions('eastus2')[0]?.cloud).toBe('azure/eastus2')
  expect(placeText({ cloud: 'aws/us-east-1' })).toBe('aws/us-east-1 (Ashburn)')
})

test('only a removed endpoint that another tool owns needs a deletion of its own', () => {
  const endpoints = [
    { name: 'plain' },
    { name: 'ours', owner: 'us' },
    { name: 'theirs', owner: 'them' },
    { name: 'kept', owner: 'them' },
  ]
  const base = { doc: { pools: [{ name: 'p', owner: 'us', endpoints }] }, revision: 7 }
  expect(asRemovals({ pools: [{ name: 'p', endpoints: endpoints.slice(3) }] }, base).map((p) => p.change)).toEqual([
    { deleteEndpoint: { pool: 'p', name: 'theirs' } },
  ])
})

test('a new monitor asks for the literal hostname, until the user enters another host', () => {
  const type = (doc: Json, name: string) => followHostname(doc, withValue(doc, '/services/0/name', name), {})
  const host = (doc: Json) => valueAt(doc, '/monitors/0/https/host')
  const empty = { services: [{ name: '' }], monitors: [newMonitor({ https: { path: '/' } }, 'health')] }
  const shop = type(type(empty, 'sh'), 'shop.example.com.')
  expect(host(shop)).toBe('shop.example.com')
  expect(host(type(shop, '*.example.com'))).toBe('any.example.com')
  expect(host(type(shop, 'bücher.example'))).toBe('xn--bcher-kva.example')
  expect(host(type(shop, ''))).toBeUndefined()
  expect(host(type(withValue(shop, '/monitors/0/https/host', 'origin.example.com'), 'www.example.com'))).toBe(
    'origin.example.com',
  )
})

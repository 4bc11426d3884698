import { expect, test } from 'vitest'

import shared from './conclusion.cases.json?raw'
import { conclude } from './conclusion'
import { stagesOf } from './stages'
import type { Report } from './words'

const { base, cases } = JSON.parse(shared) as {
  base: Report
  cases: { name: string; change: object; want: string[] }[]
}
const grades = { up: 'ok', degraded: 'warn', down: 'fail', drained: '', unknown: '' }

test.each(cases)('concludes as the CLI does: $name', ({ change, want }) => {
  const fields = Object.entries({ ...base, ...change }).filter(([, value]) => value !== null)
  const { result, traffic, warnings, unchecked } = conclude(Object.fromEntries(fields) as Report)

  const findings = [result, traffic].flatMap((f) => (f ? [`${grades[f.state]}: ${f.text}`] : []))
  expect([...findings.map((text) => text.replaceAll(/(\d) s\b/g, '$1s')), ...warnings, ...unchecked]).toEqual(want)
})

test('an automatic failover is green only if it was measured, and nobody had an outage', () => {
  const failover: Report = { ...base, drill: undefined, result: 'recovered', outage: { total: '9s' } }
  const changes = [{}, { code: 'outage' }, { outage: {} }, { outage: { total: '9s', atLeast: true } }]

  const states = changes.map((change) => conclude({ ...failover, ...change }).result.state)
  expect(states).toEqual(['up', 'down', 'unknown', 'unknown'])
  expect(conclude(failover).traffic?.state).toBe('unknown') // a server that is down logs nothing
})

test('the picture counts from the outage, and has the target in its place', () => {
  const { stages, target } = stagesOf({ ...base, rto: '7s', at: { ...base.at, published: undefined } })

  expect(stages.map((s) => `${s.name} ${s.time}`)).toEqual([
    'Simulated outage began 0 s',
    'Noticed 2 s',
    'Answers changed not measured',
    'Recovery target 7 s',
    'Cached answers expired (recovery) 8.4 s',
    'Restored 14 s',
  ])
  expect(target).toBe(50)
})

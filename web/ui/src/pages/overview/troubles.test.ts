import { expect, test } from 'vitest'

import type { Schemas } from '../../api/client'
import { type Trouble, arrange, controlToEnd, failureBeside } from './troubles'

const problem = (summary: string, more?: Partial<Trouble>): Trouble => ({
  kind: 'down',
  tone: 'down',
  summary,
  next: '',
  manual: '',
  ...more,
})
const report = (tone: string, headline: string, ...problems: Trouble[]) =>
  ({ tone, headline, problems }) as Schemas['StatusReport']

test('the headline takes its problem out of the list', () => {
  const status = report(
    'degraded',
    'us is down',
    problem('alarm', { urgent: true }),
    problem('us is down', { urgent: true }),
    problem('advice', { advice: true }),
  )
  const { lead, others } = arrange(status, false)
  expect(lead?.summary).toBe('us is down')
  expect(others.map((p) => p.summary)).toEqual(['alarm', 'advice'])
})

test('an old report is not green, but still shows an outage', () => {
  expect(arrange(report('up', 'Your service is up'), false).tone).toBe('up')
  expect(arrange(report('up', 'Your service is up'), true).tone).toBe('unknown')
  expect(arrange(report('down', 'www is down'), true).tone).toBe('down')
})

test('only a failure of its own services concerns a drain', () => {
  const drain = problem('ap is drained', { kind: 'control', control: 'c1', services: ['www'] })
  const unrelated = problem('db is down', { services: ['db'] })
  const related = problem('eu is unreliable', { kind: 'unreliable', services: ['api', 'www'] })
  expect(failureBeside([unrelated, drain], 'c1')).toBeUndefined()
  expect(failureBeside([unrelated, related, drain], 'c1')).toBe(related)
})

test('a failure concerns a drain unless their services are known to differ', () => {
  const drain = problem('ap is drained', { kind: 'control', control: 'c1', services: ['www'], serviceCount: 1 })
  const failure = problem('eu is down', { urgent: true, services: ['api'], serviceCount: 1 })
  const wider = { ...failure, serviceCount: 9 }
  expect(failureBeside([failure, drain], 'c1')).toBeUndefined()
  expect(failureBeside([failure], 'c1')).toBe(failure)
  expect(failureBeside([wider, drain], 'c1')).toBe(wider)
  expect(failureBeside([failure, { ...drain, serviceCount: 9 }], 'c1')).toBe(failure)
})

test('a problem leads to the control that its command ends', () => {
  const work = [
    { kind: 'drill', id: 'd1', command: 'abort' },
    { kind: 'drain', id: 'c1', target: 'region/us', command: 'end us' },
    { kind: 'drain', id: 'c2', target: 'region/eu', command: 'end eu' },
  ] as Schemas['StatusWork'][]
  const ended = (more: Partial<Trouble>) => controlToEnd(problem('', more), work)

  expect(ended({ control: 'c9' })).toBe('c9')
  expect(ended({ target: 'control/c8' })).toBe('c8')
  expect(ended({ target: 'region/us', command: 'end eu' })).toBe('c2')
  expect(ended({ target: 'region/us', command: 'repair us' })).toBeUndefined()
  expect(ended({ command: 'abort' })).toBeUndefined()
})

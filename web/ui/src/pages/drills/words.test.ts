import { describe, expect, it } from 'vitest'

import { type Report, type StepRun, assumptions, clock, compared, noteText, progress, rampText, recoveryText, resultOf, scheduleText, shownPhase, track, trend } from './words'

const step = (s: Partial<StepRun>): StepRun => ({ name: 's', kind: 'wait', group: 0, phase: 'holding', state: 'waiting', ...s })

describe('a schedule', () => {
  it('is told in words where it is simple, and as it is otherwise', () => {
    expect(['0 9 * * 2', '5 4 * * *', '0 0 1 * *', '*/5 * * * *', '0 9 * 3 2', '0 9 * * 1,4'].map(scheduleText)).toEqual([
      'Tuesdays at 09:00 UTC', 'every day at 04:05 UTC', 'day 1 of each month at 00:00 UTC', 'cron */5 * * * * UTC', 'cron 0 9 * 3 2 UTC', 'Mondays, Thursdays at 09:00 UTC',
    ])
  })
})

describe('a run', () => {
  it('is as far as the running step that ends last', () => {
    const at = (s: number) => new Date(s * 1000).toISOString()
    const p = progress([step({ state: 'running', startedAt: at(100), until: at(110) }), step({ state: 'running', startedAt: at(100), until: at(140) }), step({ state: 'running', startedAt: at(100) })], 110_000)
    expect(p).toMatchObject({ until: 140_000, share: 0.25 })
    expect(p.running).toHaveLength(3)
    expect(progress([step({})], 0).until).toBeUndefined()
  })
  it('does not repeat the phase in its timeline, but keeps custom step names', () => {
    const texts = ['drain: drained a', 'drain', 'europe: drained a'].map((text) => noteText({ phase: 'draining', text }))
    expect(texts).toEqual(['drained a', 'started', 'europe: drained a'])
  })
  it('has each phase once in a row', () => {
    expect(track([step({ phase: 'draining', state: 'done' }), step({ phase: 'draining', state: 'running' }), step({ phase: 'window' }), step({ phase: 'draining' })])).toEqual([
      { phase: 'draining', state: 'running' }, { phase: 'window', state: 'waiting' }, { phase: 'draining', state: 'waiting' },
    ])
  })
  it('counts down to nothing and not below', () => expect([65_000, 900, 0, -5_000, 3_723_000].map(clock)).toEqual(['1:05', '0:01', '0:00', '0:00', '1 h 2 min']))
})

describe('a plan', () => {
  it('is previewed with all that it takes out, in parallel steps too', () => {
    expect(assumptions({ name: 'p', steps: [{ name: 'a', drain: ['region/x'] }, { name: 'b', parallel: [{ name: 'c', forceDown: ['pool/y'] }, { name: 'd', drain: ['region/x'] }] }] })).toEqual(['drain:region/x', 'force-down:pool/y'])
  })
  it('forces down what it simulates as down, which needs no monitor', () => expect(assumptions({ name: 'p', simulate: { down: ['pool/y'] } })).toEqual(['force-down:pool/y']))
})

describe('reports', () => {
  const report = (id: string, plan: string, decided: string, achieved?: string): Report => ({ id, kind: 'drill', title: plan, plan, targets: [], result: 'done', at: { decided }, achieved })
  it('are compared with those of the same plan that were measured, the oldest first', () => {
    const all = [report('d3', 'p', '2026-01-03T00:00:00Z', '31s'), report('d2', 'p', '2026-01-02T00:00:00Z'), report('d1', 'p', '2026-01-01T00:00:00Z', '40s'), report('d4', 'q', '2026-01-01T00:00:00Z', '1s')]
    expect(trend(all, 'p').map((r) => r.id)).toEqual(['d1', 'd3'])
  })
  it('are not green for practice or a missed target', () => {
    const results = [resultOf('done', true), resultOf('done', false), resultOf('done', undefined, true), resultOf('failed', true, true)]
    expect(results.map((r) => r.state)).toEqual(['up', 'degraded', 'unknown', 'down'])
  })
  it('do not round a narrow miss down to the target', () => {
    expect(['6s', '6.0035s', '7.04s', '5m0s', '5m40s', '59.99s'].map((d) => recoveryText(d, '6s'))).toEqual(['6 s', '6.004 s', '7 s', '5 min', '5 min 40 s', '1 min'])
  })
  it('says by how much', () => {
    expect(compared('31s', '40s')).toBe('9 s faster than the previous run')
    expect(compared('40s', '39.8s')).toBe('same as the previous run')
    expect(compared(undefined, '1s')).toBeUndefined()
  })
})

describe('a ramp', () => {
  it('is told by how it goes, and not at all when it is at once', () => {
    expect(rampText({})).toBeUndefined()
    expect(rampText({ ramp: { over: '10m' }, returnOver: '1h' })).toBe('traffic drains in ten steps over 10 min; traffic returns over 1 h')
    expect(rampText({ ramp: { steps: [75, 0], every: '2m' } })).toBe('traffic drops to 75, 0 %, one step every 2 min')
  })
})

describe('a simulated outage', () => {
  it('is not called a drain, even beside one', () => {
    const steps = [step({ name: 'a', kind: 'drain', phase: 'draining', state: 'done' }), step({ name: 'b', kind: 'outage', phase: 'draining', state: 'running' })]
    expect(['a: drained x', 'b failed: y', undefined].map((text) => shownPhase('draining', steps, text))).toEqual(['draining', 'simulating', 'simulating'])
    expect(track(steps).map((p) => p.phase)).toEqual(['draining', 'simulating'])
  })
})

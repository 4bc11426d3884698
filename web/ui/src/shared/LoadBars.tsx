import { Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../api/client'
import { get } from '../api/queries'
import { standing } from '../api/standing'
import css from './LoadBars.module.css'
import { WithServers } from './Named'
import { loadText } from './number'
import { type State, StatusBadge, stateColor } from './Status'
import { Time } from './Time'

const origins: Record<string, string> = {
  report: 'Reported',
  pools: 'The sum of its pools, reported',
  endpoints: 'The sum of its servers, reported',
  region: 'A part of its region, reported',
  services: 'Estimated from its services, reported',
}

const states: Record<string, State> = {
  ok: 'up',
  tight: 'degraded',
  overloaded: 'down',
  stranded: 'down',
  down: 'down',
  drained: 'drained',
  unreliable: 'degraded',
}

/** Shows the result of a forecast, or of one of its targets. */
export function ResultBadge({ result }: { result: string }) {
  return <StatusBadge state={states[result] ?? 'unknown'} word={result} />
}

/** Shows the result of a drained region or pool, which must not hide that its servers are down. */
function DrainedBadge({ target }: { target: string }) {
  const groups = useQuery(get('/pool-health')).data?.body.items ?? []
  const own = groups.filter((g) => target === `region/${g.region}` || target === `pool/${g.pool}`)
  const { label } = standing(own, target.startsWith('region/') ? 'regionState' : 'poolState')
  return <StatusBadge state={label?.tone ?? 'drained'} word={label?.text} />
}

function LoadBar({ load, brief }: { load: Schemas['ForecastLoad']; brief?: boolean }) {
  const scale = Math.max(load.limit ?? 0, load.atLeast, load.now ?? 0) * 1.05 || 1
  const width = (value: number) => `${(100 * value) / scale}%`
  const color = stateColor[states[load.result] ?? 'unknown']
  const predicted =
    load.predicted === undefined && load.result === 'overloaded'
      ? `over ${loadText(load.atLeast)}`
      : loadText(load.predicted)
  const unmeasured = load.result === 'unknown' && load.now === undefined && load.predicted === undefined
  const unused = load.result === 'ok' && load.now === 0 && load.predicted === 0 // a standby, so its capacity does not help
  return (
    <Stack gap={4}>
      <Group justify="space-between" gap="xs">
        <Group gap="xs">
          <Text size="sm" className="mono">
            <WithServers text={load.target} />
          </Text>
          {unused || load.result === 'unknown' ? (
            <Text size="sm" c="dimmed">
              {unused ? 'takes no load' : 'capacity not checked'}
            </Text>
          ) : load.result === 'drained' ? (
            <DrainedBadge target={load.target} />
          ) : (
            <ResultBadge result={load.result} />
          )}
        </Group>
        <Text size="sm" className="num">
          {unmeasured ? (
            'no load reported'
          ) : (
            <>
              {loadText(load.now)} now, <b>{predicted}</b> predicted
            </>
          )}
          , {load.limit ? `capacity ${loadText(load.limit)}` : 'no capacity set'}
        </Text>
      </Group>
      <div className={css.bar} aria-hidden>
        <i style={{ width: width(load.atLeast), background: color, opacity: 0.5 }} />
        <i style={{ width: width(Math.min(load.now ?? 0, load.atLeast)), background: color }} />
        {load.limit ? <b style={{ left: width(load.limit) }} /> : null}
      </div>
      {load.origin && !brief && (
        <Text size="xs" c="dimmed">
          {origins[load.origin] ?? load.origin} <Time at={load.reportedAt} />
        </Text>
      )}
    </Stack>
  )
}

export const barKey =
  'The solid part of a bar is the load now, and the faint part is the load that would be added. The line marks the capacity.'

/** Draws the current and predicted loads of a forecast against their limits. */
export function LoadBars({ forecast }: { forecast: Schemas['Forecast'] }) {
  if (forecast.targets.length === 0) return null
  return (
    <Stack gap="sm">
      {forecast.targets.map((load) => (
        <LoadBar key={load.target} load={load} />
      ))}
      <Gaps forecast={forecast} />
    </Stack>
  )
}

const affected = (forecast?: Schemas['Forecast']) => forecast?.targets.filter((t) => t.affected).slice(0, 3) ?? []

/** Is like LoadBars, but short enough for a dialog: it draws only the worst of the loads that would change. */
export function LoadLines({ forecast }: { forecast: Schemas['Forecast'] }) {
  const loads = affected(forecast)
  if (loads.length === 0) return null
  return (
    <Stack gap={6}>
      {loads.map((load) => (
        <LoadBar key={load.target} load={load} brief />
      ))}
      <Gaps forecast={forecast} />
    </Stack>
  )
}

/** Drops the warnings about the loads that LoadLines draws. A reworded warning is kept, so nothing can get lost. */
export function besidesLoads(warnings: readonly string[], forecast?: Schemas['Forecast']): string[] {
  const drawn = affected(forecast).flatMap(({ target }) => [
    `${target} would carry `,
    `the load of ${target} would be `,
  ])
  return warnings.filter((w) => !drawn.some((text) => w.includes(text)))
}

function Gaps({ forecast }: { forecast: Schemas['Forecast'] }) {
  return (
    <>
      {forecast.doubts?.map((doubt) => (
        <Text key={doubt} size="xs" c="dimmed">
          Not predicted: {doubt}.
        </Text>
      ))}
      {!!forecast.unreported?.length && (
        <Text size="xs" c="dimmed">
          No load is reported for {forecast.unreported.slice(0, 5).join(', ')}.
        </Text>
      )}
    </>
  )
}

import { Alert, Button, Group, MultiSelect, SegmentedControl, Select, SimpleGrid, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useRef } from 'react'

import type { Schemas } from '../../api/client'
import { openDrafts } from '../../api/lists'
import { get } from '../../api/queries'
import { costly } from '../../api/refresh'
import { groupBy } from '../../api/standing'
import { DrainOrLift } from '../../shared/Drain'
import { Unmonitored } from '../../shared/Effect'
import { EmptyState } from '../../shared/EmptyState'
import { Estimated } from '../../shared/Estimated'
import { LoadBars, ResultBadge, barKey } from '../../shared/LoadBars'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Points } from '../../shared/Points'
import { percent } from '../../shared/Share'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { statusQuery } from '../overview/ask'
import { type Out, headline, regionsOut, results } from './headline'
import { Moves, distanceText } from './Moves'
import { soleProviders } from './providers'
import type { CapacitySearch } from './search'

const route = getRouteApi('/app/capacity')

interface LossProps {
  forecast: Schemas['Forecast']
  provider?: string
  out?: Out
  show?: () => void
}

function Loss({ forecast, provider, out, show }: LossProps) {
  const supposed = forecast.lost ? `If ${forecast.lost} is lost` : 'Before any loss'
  const button = show && forecast.moves.length > 0 && (
    <Button size="compact-xs" variant="default" aria-label={`Show on the map: ${forecast.lost ?? ''}`} onClick={show}>
      Show on the map
    </Button>
  )
  return (
    <Panel
      title={out ? `${forecast.lost ?? ''} is out already` : supposed}
      actions={
        <Group gap="xs">
          {button}
          {forecast.lost && <DrainOrLift target={forecast.lost} />}
          {out && <StatusBadge state={out.state} word={out.word} />}
          {!(out && forecast.result === 'ok') && <ResultBadge result={forecast.result} />}
        </Group>
      }
    >
      <Stack gap="sm">
        <Text size="sm">
          {forecast.moved > 0 ? `${percent(forecast.moved)} of clients move to another region.` : 'No clients move.'}
          {forecast.moved > 0 &&
            forecast.addedKm !== undefined &&
            ` For these clients, the new region is on average ${distanceText(forecast.addedKm)}.`}
          {forecast.lost &&
            forecast.moved === 0 &&
            forecast.result === 'ok' &&
            forecast.targets.some((t) => ['unknown', 'tight', 'overloaded'].includes(t.result)) &&
            ' The result is ok only because of that. Check the loads below.'}
          {forecast.stranded > 0 && ` ${percent(forecast.stranded)} of clients have no available server left.`}
          {provider && ` The same holds for ${provider}, which has no other region.`}
          {forecast.at && (
            <>
              {' '}
              These loads were reported at <Time at={forecast.at} full />.
            </>
          )}
        </Text>
        <Unmonitored endpoints={forecast.unmonitored} />
        <LoadBars forecast={forecast} />
      </Stack>
    </Panel>
  )
}

// The kinds of problem in which servers get clients, but fail their requests.
const withErrors = ['failing-requests', 'unreliable']

const rank = (f: Schemas['Forecast']) => results.indexOf(f.result)

function Report({
  report,
  readAt,
  regions,
  out,
  lose,
  show,
}: {
  report: Schemas['CapacityReport']
  readAt: number
  regions: Schemas['Region'][]
  out: Out[]
  lose?: string
  show: (lose?: string) => void
}) {
  const map = useRef<HTMLDivElement>(null)
  const errors = useQuery(statusQuery).data?.body.problems.filter((p) => withErrors.includes(p.kind)) ?? []
  const providers = soleProviders(
    report.losses.map((f) => f.lost),
    regions,
  )
  const repeated = new Set<string | undefined>(providers.values())
  const outOf = (f: Schemas['Forecast']) => out.find(({ region }) => f.lost === `region/${region}`)
  const losses = report.losses
    .filter((f) => !repeated.has(f.lost))
    .toSorted((a, b) => rank(a) - rank(b) || Number(!!outOf(a)) - Number(!!outOf(b)))
  const worst = losses.at(0)
  if (!worst)
    return (
      <EmptyState title="No regions yet" command="meridian explain region">
        To get a forecast, put your pools in regions and set a capacity for each region. Then have your monitoring send
        each region’s load to Meridian.
      </EmptyState>
    )
  const shown = losses.find((f) => lose && [f.lost, providers.get(f.lost)].includes(lose)) ?? worst
  return (
    <SimpleGrid cols={{ base: 1, lg: 2 }} style={{ alignItems: 'start' }}>
      <Panel
        title={headline(worst.result, out)}
        actions={
          errors.length > 0 && worst.result === 'ok' ? (
            <StatusBadge state="degraded" word="with errors" />
          ) : (
            <ResultBadge result={worst.result} />
          )
        }
        style={{ gridColumn: '1 / -1' }}
      >
        {errors.length > 0 && (
          <Alert color="yellow" variant="light" mb="xs" role="note" title="These forecasts judge load, and not errors">
            <Points of={errors.map((p) => `${p.summary}.`)} most={5} />
          </Alert>
        )}
        <Text size="sm" c="dimmed">
          Outages that the other regions could not absorb are listed first. {barKey} Client percentages are{' '}
          <Estimated sources={worst.sources} at={readAt} />.
        </Text>
      </Panel>
      <div ref={map} className="beside">
        <Panel title={`Who moves if ${shown.lost ?? ''} is lost`}>
          <Moves moves={shown.moves} />
        </Panel>
      </div>
      <Stack>
        {report.missing?.length ? (
          <Alert color="yellow" variant="light">
            The query counts from {report.missing.join(', ')} are missing, so this forecast may be less accurate.
          </Alert>
        ) : null}
        {report.change && <Loss forecast={report.change} />}
        {losses.map((f) => (
          <Loss
            key={f.lost}
            forecast={f}
            provider={providers.get(f.lost)}
            out={outOf(f)}
            show={
              f === shown
                ? undefined
                : () => {
                    show(f.lost)
                    map.current?.scrollIntoView({ block: 'nearest' })
                  }
            }
          />
        ))}
      </Stack>
    </SimpleGrid>
  )
}

export default function Capacity() {
  const { lose, at, assume, draft } = route.useSearch()
  const navigate = route.useNavigate()
  const set = (change: CapacitySearch) =>
    void navigate({ search: (old) => ({ ...old, ...change }), replace: true, resetScroll: false })
  const report = useQuery({
    ...get('/capacity', { params: { query: { at, assume, draft } } }),
    retry: false,
    refetchInterval: 10_000,
    meta: costly(10_000),
  })
  const regions = useQuery(get('/regions')).data?.body.items ?? []
  const health = useQuery(get('/pool-health')).data?.body.items ?? []
  const standings = groupBy(health, (g) => g.region, 'regionState')
  const drafts = useQuery(openDrafts).data?.body.items.map((d) => d.id) ?? []
  const assumptions = new Set([
    ...(assume ?? []),
    ...regions.flatMap((r) => ['down', 'drain', 'up'].map((verb) => `${verb}:region/${r.name}`)),
  ])
  return (
    <Page title="Capacity" lead="See whether the other regions can take the traffic if one region or provider is lost.">
      <Group align="flex-end">
        <SegmentedControl
          aria-label="Loads"
          value={at ?? 'now'}
          onChange={(v) => {
            set({ at: v === 'peak' ? 'peak' : undefined })
          }}
          data={[
            { value: 'now', label: 'Now' },
            { value: 'peak', label: 'The week’s peak' },
          ]}
        />
        <MultiSelect
          label="Assume"
          placeholder={assume ? undefined : 'A region is down or drained'}
          w={300}
          maw="100%"
          searchable
          data={[...assumptions]}
          value={assume ?? []}
          onChange={(v) => {
            set({ assume: v.length > 0 ? v : undefined })
          }}
        />
        {(drafts.length > 0 || draft) && (
          <Select
            label="Draft"
            data={[...new Set([...drafts, ...(draft ? [draft] : [])])]}
            value={draft ?? null}
            onChange={(v) => {
              set({ draft: v ?? undefined })
            }}
          />
        )}
      </Group>
      <Loaded of={report}>
        {({ body }) => (
          <Report
            report={body}
            readAt={report.dataUpdatedAt}
            regions={draft ? [] : regions} // a draft may move them to other providers
            out={regionsOut(standings, assume)}
            lose={lose}
            show={(target) => {
              set({ lose: target })
            }}
          />
        )}
      </Loaded>
    </Page>
  )
}

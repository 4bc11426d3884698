import { Skeleton } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useCallback, useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { useControls } from '../../api/controls'
import { runningDrills } from '../../api/lists'
import { get } from '../../api/queries'
import { useServerCounts } from '../../api/serverHealth'
import { groupBy } from '../../api/standing'
import { CopyAs } from '../../shared/CopyAs'
import { ErrorBox } from '../../shared/ErrorBox'
import { Estimated } from '../../shared/Estimated'
import { later } from '../../shared/later'
import { useRegionLoads } from '../../shared/loads'
import { LoadsTime } from '../../shared/LoadsTime'
import { Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { colors } from '../../shared/map/colors'
import { count } from '../../shared/number'
import { ShareBar } from '../../shared/Share'
import WorldMap from '../../shared/map/WorldMap'
import { statusQuery } from './ask'
import { Asked } from './Asked'
import { Changes } from './Latest'
import { Planned } from './Planned'
import { type RegionRow, Regions } from './Regions'
import { isSettingUp } from './setup'
import { SetUpAdvice, Users } from './Users'
import { markers, movingRegions, useAnswers, useArcs, useRegionColors, useShade, worldShares } from './world'

const Failovers = later<{ open: boolean }>(() => import('../drills/Failovers').then((m) => ({ default: m.Failovers })))
const RunningNow = later<{ drill: Schemas['Drill'] }>(() => import('../drills/Clock').then((m) => ({ default: m.RunningNow })))
const First = later<object>(() => import('./First').then((m) => ({ default: m.First })))
const Checklist = later<object>(() => import('./Checklist').then((m) => ({ default: m.Checklist })))

const nowhere: Schemas['RegionPoint'][] = []

export default function Overview() {
  const regions = useQuery(get('/regions'))
  const services = useQuery(get('/services'))
  const pools = useQuery(get('/pools'))
  const points = useQuery(get('/geo/points')).data?.body.items ?? nowhere
  const health = useQuery(get('/pool-health'))
  const controls = useControls()
  const answers = useAnswers()
  const running = useQuery(runningDrills).data?.body.items ?? []
  const failingOver = useQuery({ ...get('/status'), select: ({ body }) => body.work.some((w) => w.kind === 'failover') }).data
  const groups = health.data?.body.items
  const color = useRegionColors((regions.data?.body.items ?? []).map((r) => r.name))
  const shares = useMemo(() => new Map(answers.data?.body.regions.map((r) => [r.region, r.probability])), [answers.data])
  const texts = useMemo(() => worldShares(answers.data?.body), [answers.data])
  const regionOf = useMemo(() => new Map(pools.data?.body.items.flatMap((p) => p.endpoints.map((e) => [`endpoint/${p.name}/${e.name}`, e.region || p.region || '']))), [pools.data])
  const standings = useServerCounts(useMemo(() => groupBy(groups ?? [], (g) => g.region, 'regionState'), [groups]))
  const partly = useMemo(() => movingRegions(controls.data?.body.items ?? []), [controls.data])
  const shade = useShade(answers.data?.body, color, groups)
  const arcs = useArcs(answers.data?.body, points, regionOf)
  const loads = useRegionLoads()
  const rows = useMemo<RegionRow[]>(() => {
    const loadOf = new Map(loads?.map((l) => [l.region, l]))
    return (regions.data?.body.items ?? []).map((region) => ({
      region, standing: standings.get(region.name), color: color(region.name), moving: partly.get(region.name),
      ...(loads
        ? { share: loadOf.get(region.name)?.share ?? 0, shareText: loadOf.get(region.name)?.text ?? '' }
        : { share: shares.get(region.name) ?? 0, shareText: texts.get(region.name) ?? '0 %' }),
      control: controls.data?.body.items.find((c) => [c.target, ...(c.also ?? [])].includes(`region/${region.name}`)),
    }))
  }, [regions.data, loads, standings, shares, texts, color, controls.data, partly])
  const marks = useMemo(() => markers(points, standings, shares, color, partly), [points, standings, shares, color, partly])
  const navigate = useNavigate()
  const open = useCallback((region: string) => void navigate({ to: '/health', search: { q: region } }), [navigate])
  const pick = useCallback(async (country: string, at: [number, number]) => {
    const client = await import('../../shared/clients').then((m) => m.clientAt(country, at), () => country && `country/${country}`)
    if (client) await navigate({ to: '/what-if', search: { client } })
  }, [navigate])
  const failed = [regions, services, pools, health, controls].find((q) => q.error && !q.data)
  if (failed) return <Page title="Overview"><Users /><ErrorBox error={failed.error} retry={() => void failed.refetch()} /></Page>
  if (regions.data && services.data && regions.data.body.items.length === 0 && services.data.body.items.length === 0) return <Page title="Overview"><First /></Page>
  if (!regions.data || !services.data || !pools.data || !health.data || !controls.data) return <Page title="Overview"><Skeleton height={64} role="status" aria-busy="true" aria-label="Loading" /><Skeleton height={420} /></Page>
  const top = loads ?? [...shares].sort((a, b) => b[1] - a[1]).map(([region, share]) => ({ region, share, text: texts.get(region) }))
  const parts = top.flatMap(({ region, share }) => (share === undefined ? [] : [{ name: region || 'no region', share, color: color(region) }]))
  const many = top.length > 2 * colors // a bar of that many says nothing, nor do colours that many have
  const body = answers.data?.body
  return (
    <Page title="Overview" actions={<CopyStatus />}>
      <Users />
      {(services.data.body.items.length === 0 || isSettingUp()) && <Checklist />}
      <Asked controls={controls.data.body.items} />
      {failingOver && <Failovers open />}
      {running.map((d) => <RunningNow key={d.id} drill={d} />)}
      <div className="overview">
        <div>
          <Panel title="Traffic by region" note={body && <>{loads ? <>The figures are loads, reported <LoadsTime /></> : <>Client percentages are <Estimated sources={body.sources} at={answers.dataUpdatedAt} /></>}. {mapNote(body, arcs.length > 0)}</>}>
            {answers.error && !body && <ErrorBox error={answers.error} retry={() => void answers.refetch()} />}
            <WorldMap label="World map. Each country has the colour of the region that serves it. The Regions table lists the shares."
              shade={shade} markers={marks} arcs={arcs} open={open} pick={pick} />
            {parts.length > 0 && !many && <ShareBar label={loads ? 'Share of load' : 'Share of clients'} parts={parts} />}
            <div className="legend">
              {many && <span>Largest of {count(top.length)} regions:</span>}
              {top.slice(0, many ? 8 : 12).map(({ region: name, text }) => <span key={name}>{!many && <i className="swatch" style={{ background: color(name) }} />}<b className="mono">{name || 'no region'}</b><span className="num">{text}</span></span>)}
              {top.length > 12 && !many && <span>and {top.length - 12} more</span>}
              {body && body.services === 0 && (services.data?.body.items.length ?? 0) > 0 && <span>This node is still applying the latest configuration.</span>}
              {body && body.services > 0 && body.nothing > 0 && <span><i className="swatch" style={{ background: 'var(--m-down)' }} />no answer for {texts.get(null)} of clients</span>}
            </div>
          </Panel>
          <Regions rows={rows} loads={!!loads} />
        </div>
        <div>
          <Planned controls={controls.data.body.items} />
          <Panel title="Recent changes"><Changes /></Panel>
          <SetUpAdvice />
        </div>
      </div>
    </Page>
  )
}

function CopyStatus() {
  return <CopyAs curl={{ path: '/status' }} cli="status" json={useQuery(statusQuery).data?.body} />
}

function mapNote({ services, leftOut }: Schemas['Answers'], moving: boolean): string {
  return [
    leftOut > 0 && `The map covers ${count(services)} of ${count(services + leftOut)} services.`,
    moving ? 'Curved lines show moves until cached answers expire.' : 'Click a place to see its DNS answer.',
  ].filter(Boolean).join(' ')
}

import { Select, Skeleton, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { serviceName } from '../../api/names'
import { get } from '../../api/queries'
import { groupBy, poolsOf } from '../../api/standing'
import { EffectTable, Unmonitored } from '../../shared/Effect'
import { ErrorBox } from '../../shared/ErrorBox'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { ShareBar } from '../../shared/Share'
import { percents } from '../../shared/shares'
import { WorldMap } from '../../shared/map'
import css from './Drills.module.css'
import { markers, useRegionColors, useShade, withVacated } from '../overview/world'
import { usePoolHealth, useTemplates } from '../services/uses'

const listed = 12 // regions with their own legend entry

/** The share of clients by region. It includes the rest, so the parts add up to 100 %. */
function Shares({ of, color }: { of: Pick<Schemas['Answers'], 'regions' | 'nothing'>; color: (region: string) => string }) {
  const rest = [
    { name: 'other regions', share: of.regions.slice(listed).reduce((sum, r) => sum + r.probability, 0), color: 'var(--m-unknown)' },
    { name: 'no answer', share: of.nothing, color: 'var(--m-down)' },
  ]
  const regions = of.regions.slice(0, listed).map((r) => ({ name: r.region || 'no region', share: r.probability, color: color(r.region) }))
  const parts = [...regions, ...rest.filter((p) => p.share > 0)]
  const texts = percents(parts.map((p) => p.share))
  return (
    <>
      <ShareBar label="Share of clients" parts={parts} />
      <div className="legend">
        {parts.map((p, i) => <span key={p.name}><i className="swatch" style={{ background: p.color }} /><b className="mono">{p.name}</b><span className="num">{texts[i]}</span></span>)}
      </div>
    </>
  )
}

/** Which clients a drill would move, on a map and in a table. */
export function Preview({ assume, service, set }: { assume: string[]; service?: string; set: (service: string) => void }) {
  const services = useQuery(get('/services')).data?.body.items
  const regions = useQuery(get('/regions')).data?.body.items
  const points = useQuery(get('/geo/points')).data?.body.items
  const groups = usePoolHealth()
  const templates = useTemplates()
  const names = useMemo(() => (services ?? []).map(serviceName).sort(), [services])
  const touched = useMemo(() => {
    const regionsOf = new Map(groups && Map.groupBy(groups, (g) => g.pool))
    const hit = (pool: string) => assume.some((a) => {
      const [kind, name] = a.slice(a.indexOf(':') + 1).split('/')
      return kind === 'region' ? regionsOf.get(pool)?.some((g) => g.region === name) : (kind === 'pool' || kind === 'endpoint') && name === pool
    })
    return (services ?? []).filter((s) => [...poolsOf(s, templates)].some(hit)).map(serviceName).sort()
  }, [services, templates, groups, assume])
  const shown = service ?? (groups ? touched[0] ?? names[0] : undefined)
  const answers = useQuery({ ...get('/answers', { params: { query: { service: shown, assume } } }), enabled: !!shown && assume.length > 0, retry: false, placeholderData: (old) => old })
  const body = answers.data?.body
  const color = useRegionColors((regions ?? []).map((r) => r.name), body?.regions.map((r) => r.region))
  const shade = useShade(body, color, groups)
  const shares = useMemo(() => new Map(body?.regions.map((r) => [r.region, r.probability])), [body])
  const standings = useMemo(() => groupBy(groups ?? [], (g) => g.region, 'regionState'), [groups])
  if (assume.length === 0) return null
  return (
    <Panel title="Who moves" note={`based on the current state${touched.length > 1 ? `; ${count(touched.length)} services affected` : ''}`} actions={names.length > 1 && <Select size="xs" w={240} aria-label="Service" data={names} value={shown ?? null} onChange={(v) => { if (v) set(v) }} searchable limit={80} allowDeselect={false} />}>
      {names.length === 0 && services ? <Text size="sm" c="dimmed">There are no services yet, so no clients move.</Text> : answers.error && !body ? <ErrorBox error={answers.error} /> : (
        <div className={css.preview}>
          <div>
            <WorldMap label={`World map of the region that would serve ${shown} in each country. The table lists the changes.`} shade={shade} markers={withVacated(markers(points ?? [], standings, shares, color), body)} />
            {body && <Shares of={body} color={color} />}
          </div>
          <Stack gap="xs">
            {!body ? <Skeleton height={120} /> : body.difference ? <EffectTable effect={body.difference} at={answers.dataUpdatedAt} rows={10} /> : <Text size="sm"><b className="mono">{shown}</b>: no clients move.</Text>}
            <Unmonitored endpoints={body?.unmonitored} />
            <Text size="xs" c="dimmed">Assuming <span className="mono">{assume.slice(0, 6).join(', ')}{assume.length > 6 ? ' …' : ''}</span></Text>
          </Stack>
        </div>
      )}
    </Panel>
  )
}

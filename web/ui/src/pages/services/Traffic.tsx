import { Skeleton, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import { get } from '../../api/queries'
import { groupBy } from '../../api/standing'
import { countryName } from '../../shared/Effect'
import { ErrorBox } from '../../shared/ErrorBox'
import { useRegionLoads } from '../../shared/loads'
import { Estimated } from '../../shared/Estimated'
import { LoadsTime } from '../../shared/LoadsTime'
import { WorldMap } from '../../shared/map'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { ShareBar } from '../../shared/Share'
import { topPercents } from '../../shared/shares'
import {
  type Answers,
  markers,
  mostly,
  type useAnswers,
  useRegionColors,
  useShade,
  worldShares,
} from '../overview/world'
import { usePoolHealth, useServices } from './uses'

const route = getRouteApi('/app/services/$name')
const most = 10 // regions

interface Props {
  name: string
  answers: ReturnType<typeof useAnswers>
  pools: string[]
  located: boolean // a client's location can change its answer
}

/** A service's traffic in each region: the reported loads, or else an estimate. The map appears only if location matters. */
export function Traffic({ name, answers, pools, located }: Props) {
  const regions = useQuery(get('/regions')).data?.body.items ?? []
  const body = answers.data?.body
  const color = useRegionColors(
    regions.map((r) => r.name),
    body?.regions.map((r) => r.region),
  )
  const reported = useRegionLoads(pools)
  // The load of a shared pool includes the other services' traffic.
  const users = useServices().rows?.filter((service) => service.pools.some((pool) => pools.includes(pool)))
  const loads = users?.length === 1 ? reported : undefined
  const texts = worldShares(body)
  if (!body) {
    return (
      <Panel title="Traffic by region">
        {answers.error ? (
          <ErrorBox error={answers.error} retry={() => void answers.refetch()} />
        ) : (
          <Skeleton height={200} />
        )}
      </Panel>
    )
  }

  const rows = loads ?? body.regions.map((r) => ({ region: r.region, share: r.probability, text: texts.get(r.region) }))
  const parts = rows.flatMap((r) =>
    r.share === undefined ? [] : [{ name: r.region || 'no region', share: r.share, color: color(r.region) }],
  )
  const source = loads ? (
    <>
      The loads of this service’s pools, reported <LoadsTime />.
    </>
  ) : (
    <>
      Answers to {body.type} queries, <Estimated sources={body.sources} at={answers.dataUpdatedAt} />.
    </>
  )
  return (
    <Panel
      title="Traffic by region"
      note={
        <>
          {source}
          {located && ' Click a country to see its answer.'}
        </>
      }
    >
      <div className={located ? 'live' : 'narrow'}>
        {located && <ServiceMap name={name} pools={pools} body={body} color={color} />}
        <div>
          {parts.length > 0 && <ShareBar label="Share of traffic" parts={parts} />}
          <table className="shares">
            <tbody>
              {rows.slice(0, most).map((r) => (
                <Row key={r.region} color={color(r.region)} name={r.region || 'no region'} text={r.text} />
              ))}
              {body.nothing > 0 && (
                <Row color="var(--m-down)" name="no answer" text={`${texts.get(null)} of clients`} />
              )}
            </tbody>
          </table>
          {rows.length > most && (
            <Text size="xs" c="dimmed">
              and {count(rows.length - most)} more regions
            </Text>
          )}
          {located && <Countries body={body} at={answers.dataUpdatedAt} />}
        </div>
      </div>
    </Panel>
  )
}

function Row({ color, name, text }: { color: string; name: string; text?: string }) {
  return (
    <tr>
      <th scope="row" className="mono">
        <i className="swatch" style={{ background: color }} /> {name}
      </th>
      <td className="num">{text}</td>
    </tr>
  )
}

interface MapProps {
  name: string
  pools: string[]
  body: Answers
  color: (region: string) => string
}

/** The map marks every region of the service, including those that are down or drained and so have no clients. */
function ServiceMap({ name, pools, body, color }: MapProps) {
  const navigate = route.useNavigate()
  const points = useQuery(get('/geo/points')).data?.body.items ?? []
  const groups = usePoolHealth()
  const shade = useShade(body, color, groups)
  const shares = useMemo(() => new Map(body.regions.map((r) => [r.region, r.probability])), [body])
  const standings = groupBy(groups?.filter((g) => pools.includes(g.pool)) ?? [], (g) => g.region)
  return (
    <WorldMap
      label={`World map: the region that answers ${name} in each country. The table beside it has the same data.`}
      shade={shade}
      markers={markers(
        points.filter((p) => shares.has(p.region) || standings.has(p.region)),
        standings,
        shares,
        color,
      )}
      pick={(c) => {
        if (c) void navigate({ search: (old) => ({ ...old, client: `country/${c}` }), replace: true })
      }}
    />
  )
}

function Countries({ body: { countries, sources }, at }: { body: Answers; at: number }) {
  const texts = topPercents(
    countries.map((c) => c.weight),
    8,
  )
  return (
    <>
      <Text size="xs" c="dimmed" mt="sm" mb={4}>
        Top countries, <Estimated sources={sources} at={at} />
      </Text>
      <table className="shares">
        <tbody>
          {countries.slice(0, 8).map((c, i) => (
            <tr key={c.country}>
              <th scope="row">{countryName(c.country)}</th>
              <td className="mono">{mostly(c.distribution)}</td>
              <td className="num">{texts[i]}</td>
            </tr>
          ))}
          {countries.length > 8 && (
            <tr>
              <th scope="row" colSpan={2}>
                Other countries
              </th>
              <td className="num">{texts.at(-1)}</td>
            </tr>
          )}
        </tbody>
      </table>
    </>
  )
}
